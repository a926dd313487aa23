#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A backend for an app with shared notes. It signs tokens, receives webhooks, and edits while people type.

    openssl rand -hex 32 > jwt.secret && openssl rand -base64 32 > hook.secret && chmod 600 *.secret
    weft serve --auth-secret jwt.secret --allow-origin http://127.0.0.1:8000 &
    python3 backend.py http://127.0.0.1:9338 8000 &
    weft token make --secret jwt.secret --sub hook --for 1d 'notes/*=view' > hook.token
    weft hook http://127.0.0.1:9338 --token hook.token --secret hook.secret --to http://127.0.0.1:8000/webhook

Open http://127.0.0.1:8000/?user=Ada and type @today. The backend replaces it with the date.
"""
import base64
import datetime
import hashlib
import hmac
import json
import sys
import time
import urllib.error
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, quote, urlsplit

WEFT, PORT = sys.argv[1], int(sys.argv[2])
TOKEN_KEY = Path("jwt.secret").read_bytes().strip()
HOOK_KEY = base64.b64decode(Path("hook.secret").read_text().removeprefix("whsec_"))

PAGE = f"""<!doctype html><meta charset="utf-8"><textarea rows="12" cols="60" aria-label="Notes"></textarea>
<script type="module">
  import {{ connect }} from "{WEFT}/client.js";
  import {{ bindTextarea }} from "{WEFT}/bindings/textarea.js";
  const token = async () => (await fetch(`token${{location.search}}`)).text();
  const doc = connect("{WEFT}", "notes/team", {{ token, user: location.search }});
  await doc.ready;
  bindTextarea(document.querySelector("textarea"), doc);
</script>"""


def make_token(user, rights):
    """Returns a JSON Web Token that is valid for ten minutes."""
    def encode(data):
        return base64.urlsafe_b64encode(data).rstrip(b"=")

    now = int(time.time())
    claims = {"aud": "weft", "sub": user, "name": user, "iat": now, "exp": now + 600, "weft": rights}
    signed = b".".join(encode(json.dumps(part).encode()) for part in ({"alg": "HS256", "typ": "JWT"}, claims))
    return (signed + b"." + encode(hmac.digest(TOKEN_KEY, signed, hashlib.sha256))).decode()


def call_weft(method, name, text=None, base=None):
    """Returns the body of the response, and the version that it names."""
    url = f"{WEFT}/v1/docs/{quote(name, safe='')}" + (f"?base={base}" if base else "")
    headers = {"Authorization": f"Bearer {make_token('Backend', {name: 'write'})}", "Content-Type": "text/plain"}
    request = urllib.request.Request(url, text and text.encode(), headers, method=method)
    with urllib.request.urlopen(request, timeout=20) as response:
        return response.read().decode(), response.headers["X-Weft-Version"]


def fill_in_dates(name):
    """Edits the version that was read, so whatever people type meanwhile stays."""
    text, version = call_weft("GET", name)
    if "@today" in text:
        call_weft("PUT", name, text.replace("@today", datetime.date.today().isoformat()), base=version)


def is_genuine(headers, body):
    """Checks the signature of a webhook, and that it is recent."""
    timestamp = headers.get("webhook-timestamp", "")
    signed = f"{headers.get('webhook-id')}.{timestamp}.".encode() + body
    expected = b"v1," + base64.b64encode(hmac.digest(HOOK_KEY, signed, hashlib.sha256))
    given = headers.get("webhook-signature", "").encode().split()
    return any(hmac.compare_digest(each, expected) for each in given) and abs(time.time() - int(timestamp)) < 300


class Handler(BaseHTTPRequestHandler):
    def respond(self, status, body="", content_type="text/plain"):
        self.send_response(status)
        self.send_header("Content-Type", f"{content_type}; charset=utf-8")
        self.send_header("Cache-Control", "no-store")
        self.end_headers()
        self.wfile.write(body.encode())

    def do_GET(self):
        url = urlsplit(self.path)
        if url.path == "/token":
            # This example believes the address. Your app takes the user from its own session.
            user = parse_qs(url.query).get("user", ["Guest"])[0]
            self.respond(200, make_token(user, {"notes/*": "write"}))
        else:
            self.respond(200, PAGE, "text/html")

    def do_POST(self):
        body = self.rfile.read(min(int(self.headers.get("Content-Length", 0)), 65536))
        if not is_genuine(self.headers, body):
            return self.respond(401)
        event = json.loads(body)
        try:
            if event["type"] == "document.changed":
                fill_in_dates(event["data"]["document"])
        except urllib.error.HTTPError as error:
            if error.code != 404:  # 404 means that the document was deleted meanwhile
                return self.respond(503)  # weft hook will retry
        return self.respond(200)


server = ThreadingHTTPServer(("127.0.0.1", PORT), Handler)
print(f"http://127.0.0.1:{server.server_port}", flush=True)
server.serve_forever()
