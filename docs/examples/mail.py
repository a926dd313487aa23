#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Sends mail to people who are mentioned, and to those in a thread of comments when somebody else replies.

Mentions need a node with access control (docs/guides/access.md). With its data in ./data and a mail server on port 25:

    weft link ./data '*' read --name Mailer > hook.token
    curl -H "Authorization: Bearer $(cut -d= -f2 hook.token)" http://127.0.0.1:9338/v1/colleagues
    echo '{"7cca63b91f094e11fb7ba4834084192a": "ada@example.org"}' > people.json
    openssl rand -base64 32 > hook.secret
    python3 mail.py http://127.0.0.1:9338 8000 localhost:25 &
    weft hook http://127.0.0.1:9338 --token hook.token --secret hook.secret --to http://127.0.0.1:8000/

people.json has an address for each `person` that curl shows. List only people who may read these documents, because a
mail names its document.
"""
import base64
import hashlib
import hmac
import json
import smtplib
import sys
import time
from email.message import EmailMessage
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import quote

WEFT, PORT, SMTP_SERVER = sys.argv[1], int(sys.argv[2]), sys.argv[3]
HOOK_KEY = base64.b64decode(Path("hook.secret").read_text().removeprefix("whsec_"))
ADDRESSES = json.loads(Path("people.json").read_text())
sent = set()  # (webhook id, address), because a webhook may come twice; your app keeps these in its database


def is_genuine(headers, body):
    """Checks the signature of a webhook, and that it is recent."""
    timestamp = headers.get("webhook-timestamp", "")
    signed = f"{headers.get('webhook-id')}.{timestamp}.".encode() + body
    expected = b"v1," + base64.b64encode(hmac.digest(HOOK_KEY, signed, hashlib.sha256))
    given = headers.get("webhook-signature", "").encode().split()
    return any(hmac.compare_digest(each, expected) for each in given) and abs(time.time() - int(timestamp)) < 300


def send(webhook_id, address, subject, document):
    if address is None or (webhook_id, address) in sent:
        return
    message = EmailMessage()
    message["From"], message["To"], message["Subject"] = "weft@localhost", address, " ".join(subject.split())
    message.set_content(f"{WEFT}/?doc={quote(document)}")
    with smtplib.SMTP(SMTP_SERVER, local_hostname="localhost", timeout=20) as smtp:
        smtp.send_message(message)
    sent.add((webhook_id, address))


def notify(webhook_id, kind, data):
    if kind == "document.mentioned":
        people, what = [data["person"]], "mentioned you"
    elif kind == "document.commented":
        people, what = data["participants"], "replied"
    else:
        return
    [author] = data["authors"]
    name = author["name"] if author["status"] == "verified" else "Somebody"  # others choose their own name
    for person in people:
        if person.get("id") != author.get("id"):
            send(webhook_id, ADDRESSES.get(person.get("id")), f"{name} {what} in {data['document']}", data["document"])


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(min(int(self.headers.get("Content-Length", 0)), 1 << 20))
        status = 204 if is_genuine(self.headers, body) else 401
        try:
            if status == 204:
                event = json.loads(body)
                notify(self.headers["webhook-id"], event["type"], event["data"])
        except OSError:
            status = 503  # weft hook will retry
        self.send_response(status)
        self.end_headers()


server = ThreadingHTTPServer(("127.0.0.1", PORT), Handler)
print(f"http://127.0.0.1:{server.server_port}/", flush=True)
server.serve_forever()
