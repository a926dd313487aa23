// SPDX-License-Identifier: MIT
// Signs in with a company account, if the node has a login provider: OpenID Connect, code flow with PKCE (RFC 7636).
//
//   401 or a click -> signIn() -> pages of the login -> /?code=... -> `returned` -> idToken(), renewed while used
//
// Nodes verify the ID token directly, so they need no secret and keep no session.
import { ownNode } from "../shell/address.js";
import { remember, remembered } from "../shell/dom.js";
import { notice } from "../shell/notices.js";

const REQUEST_MS = 10000;
const LEFT_MS = 30000; // renew a token when it has this much time left
const RETRIES = 10;
const RETRY_MS = 500;

const encode = (bytes) =>
  btoa(String.fromCharCode(...new Uint8Array(bytes)))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replaceAll("=", "");
const randomText = () => encode(crypto.getRandomValues(new Uint8Array(32)));
const home = `${ownNode()}/`;

let refused = false; // by the provider, or its token by the node: signing in again would loop
/** @type {Promise<{ issuer?: string, client: string, scopes?: string }> | null} the node's */
let settings = null;

async function fetchJson(url, body) {
  const response = await fetch(url, { method: body ? "POST" : "GET", body, signal: AbortSignal.timeout?.(REQUEST_MS) });
  if (response.ok) return response.json();
  const { detail } = await response.json().catch(() => ({}));
  throw Object.assign(new Error(`${url}: ${response.status}`), { status: response.status, detail });
}

// A node responds with 503 while it fetches a new key of the login.
async function fetchPass(id, retries = RETRIES) {
  try {
    return await fetchJson("v1/pass", id);
  } catch (error) {
    if (error.status !== 503 || retries === 0) throw error;
    await new Promise((done) => setTimeout(done, RETRY_MS));
    return fetchPass(id, retries - 1);
  }
}

const loadSettings = () =>
  (settings ??= fetchJson("v1/login").catch(() => {
    settings = null; // the node may be down
    return {};
  }));

/** Whether the node has a login provider. */
export const hasLogin = async () => Boolean((await loadSettings()).issuer);

/**
 * @typedef {object} Login
 * @property {string} id the ID token
 * @property {string} pass a shorter credential for the same person
 * @property {string} [refresh] the refresh token
 * @property {number} until when the ID token expires, in ms since 1970
 * @property {string} endpoint where the provider issues tokens
 * @property {string} client this page's id at the provider
 * @property {string} [end] the provider's page for signing out
 * @property {string} person
 * @property {string} [name]
 * @property {string[]} groups
 */

/** @typedef {Pick<Login, "endpoint" | "client" | "end">} Provider */
/** @typedef {{ nonce?: string, isOpenId?: boolean }} LoginRequest */

/** @returns {Login | null} */
const session = () => remembered("login", null);

function fresh() {
  const login = session();
  return login !== null && login.until > Date.now() + LEFT_MS ? login.id : null;
}

/**
 * Gets an ID token, and the cookie that lets the node include the text in its first response.
 * @param {Provider} provider
 * @param {Record<string, string>} fields
 * @param {LoginRequest} [request] unless this is a refresh
 * @returns {Promise<string | null>} null if the provider gave no ID token, as some don't for a refresh
 */
async function requestToken({ endpoint, client, end }, fields, request = {}) {
  const { id_token: id, refresh_token: refresh = fields.refresh_token } = await fetchJson(
    endpoint,
    new URLSearchParams({ client_id: client, ...fields }),
  );
  if (!id) return null;
  const { iat, exp, nonce } = JSON.parse(atob(id.split(".")[1].replaceAll("-", "+").replaceAll("_", "/")));
  // Every OpenID provider lists what it supports, and must return the nonce. A minimal login may rely on PKCE alone.
  if (request.nonce && (request.isOpenId || nonce !== undefined) && nonce !== request.nonce)
    throw new Error("the ID token is for another request");
  const { pass, person, name, groups = [] } = await fetchPass(id);
  const until = Date.now() + 1000 * (exp - iat);
  remember("login", { id, pass, refresh, endpoint, client, end, person, name, groups, until });
  return id;
}

async function renew() {
  const login = session();
  if (login === null) return null;
  const { refresh } = login;
  try {
    const id = refresh && (await requestToken(login, { grant_type: "refresh_token", refresh_token: refresh }));
    if (id) return id;
  } catch (error) {
    if (!(error.status < 500)) throw error; // it may work later
  }
  remember("login", null); // the person has to sign in again
  return null;
}

/**
 * The signed-in user's token, or null. Tabs share it, and only one of them renews it.
 * @returns {Promise<string | null>}
 */
export async function idToken() {
  if (session() === null) return null;
  return fresh() ?? navigator.locks.request("weft login", () => fresh() ?? renew());
}

/** The user who is signed in through the provider, or null. */
export const signedIn = session;

/** Redirects to the login provider, if the node has one. `clicked`: even if signing in has just failed. */
export async function signIn(clicked = false) {
  if (!clicked && (refused || fresh())) return;
  const { issuer, client, scopes = "openid profile email" } = await loadSettings();
  if (!issuer) return;
  const provider = await fetchJson(`${issuer.replace(/\/$/, "")}/.well-known/openid-configuration`);
  const state = randomText();
  const verifier = randomText();
  const nonce = randomText();
  const url = new URL(provider.authorization_endpoint);
  const hash = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(verifier));
  const fields = {
    response_type: "code",
    client_id: client,
    redirect_uri: home,
    scope: scopes,
    state,
    nonce,
    code_challenge: encode(hash),
    code_challenge_method: "S256",
  };
  for (const [name, value] of Object.entries(fields)) url.searchParams.set(name, value);
  const back = location.pathname + location.search;
  remember("signing_in", {
    state,
    nonce,
    isOpenId: Object.keys(provider).some((key) => key.endsWith("_supported")),
    verifier,
    client,
    endpoint: provider.token_endpoint,
    end: provider.end_session_endpoint,
    back,
  });
  location.assign(url);
}

/** Signs out, and redirects to the provider's own sign-out page if it has one. */
export function signOut() {
  const login = session();
  remember("login", null);
  const url = new URL(login?.end ?? home); // the provider's address may have a query already
  if (login?.end) {
    url.searchParams.set("client_id", login.client);
    url.searchParams.set("id_token_hint", login.id);
  }
  location.assign(url);
}

/** @returns {(Provider & LoginRequest & { state: string, verifier: string, back: string }) | null} */
const begunLogin = () => remembered("signing_in", null);

async function handleRedirect() {
  const query = new URLSearchParams(location.search);
  const begun = begunLogin();
  if (begun === null || query.get("state") !== begun.state) return;
  remember("signing_in", null);
  try {
    const fields = {
      grant_type: "authorization_code",
      code: query.get("code") ?? "",
      redirect_uri: home,
      code_verifier: begun.verifier,
    };
    if (!(await requestToken(begun, fields, begun))) throw new Error("the login gave no ID token");
    location.replace(begun.back);
    await new Promise(() => {}); // this page ends here
  } catch ({ detail }) {
    const why = query.get("error_description") ?? (detail && `The server says: ${detail}.`);
    refused = true;
    history.replaceState(history.state, "", begun.back);
    notice("login", `Couldn't sign you in. ${why ?? "Reload the page to try again."}`, {
      actions: { Reload: () => location.reload() },
    });
  }
}

/** Resolves once a redirect back from the provider has been handled, or at once if there was none. */
export const returned = handleRedirect();
