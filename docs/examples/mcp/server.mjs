// SPDX-License-Identifier: MIT
// An MCP server, with which a language model lists, searches, reads and edits documents while people work in them.
//
//   npm install
//   node server.mjs http://127.0.0.1:9338        (with WEFT_TOKEN in the environment, if the node needs one)
import { McpServer } from "@modelcontextprotocol/sdk/server/mcp.js";
import { StdioServerTransport } from "@modelcontextprotocol/sdk/server/stdio.js";
import { z } from "zod";

const [weft = "http://127.0.0.1:9338"] = process.argv.slice(2), token = process.env.WEFT_TOKEN;
const MARKDOWN = "text/markdown"; // for a plain document, this is the text itself
const server = new McpServer({ name: "weft", version: "1.0.0" });

// The SDK passes the message of an error to the model.
async function request(path, query = {}, { headers, ...options } = {}) {
  const parameters = new URLSearchParams(Object.entries(query).filter(([, value]) => value !== undefined));
  const response = await fetch(`${weft}/v1/${path}?${parameters}`,
    { ...options, headers: { ...headers, ...(token && { Authorization: `Bearer ${token}` }) } });
  if (!response.ok) throw new Error(`${response.status}: ${await response.text()}`);
  return response;
}

const pathOf = (name) => `docs/${encodeURIComponent(name)}`;
const result = (value) => ({ content: [{ type: "text", text: JSON.stringify(value) }] });

async function list(query) {
  const { documents, next, incomplete } = await (await request("docs", { ...query, trashed: 0 })).json();
  const rows = documents.map(({ name, title, excerpt, first_line: line }) => ({ name, title, text: excerpt ?? line }));
  return result({ documents: rows, next, incomplete });
}

async function read(name, base) {
  const response = await request(pathOf(name), { base }, { headers: { Accept: MARKDOWN } });
  return { text: await response.text(), version: response.headers.get("X-Weft-Version") };
}

// With a version, the node changes only what the model changed, and keeps what people have typed since.
async function write(name, text, version) {
  const headers = { "Content-Type": MARKDOWN, "X-Weft-Author": "Assistant", ...(!version && { "If-None-Match": "*" }) };
  const response = await request(pathOf(name), { base: version }, { method: "PUT", headers, body: text });
  return result({ version: response.headers.get("X-Weft-Version") });
}

const name = z.string().describe("The document's name, not its title");
const after = z.string().optional().describe("The value of `next` from the previous page; null means the end");
const annotations = { readOnlyHint: true };

server.registerTool("list_documents", {
  description: "Lists documents, starting with the latest change.",
  inputSchema: { prefix: z.string().optional().describe("Only names that begin with this"), after }, annotations,
}, (query) => list({ ...query, sort: "changed" }));

server.registerTool("search_documents", {
  description: "Finds the documents whose name, title or text has all the given words.",
  inputSchema: { search: z.string(), after }, annotations,
}, (query) => list(query));

server.registerTool("read_document", {
  description: "Returns a document as Markdown, and its version.", inputSchema: { name }, annotations,
}, async (input) => result(await read(input.name)));

server.registerTool("edit_document", {
  description: "Replaces a passage of a document's Markdown. The passage must occur exactly once.",
  inputSchema: { name, find: z.string().min(1), replace: z.string() },
}, async (input) => {
  const { text, version } = await read(input.name), parts = text.split(input.find);
  if (!version) throw new Error("You may only view this document.");
  if (parts.length !== 2) throw new Error(`The passage occurs ${parts.length - 1} times. Nothing was changed.`);
  return write(input.name, parts.join(input.replace), version);
});

server.registerTool("write_document", {
  description: "Rewrites the version of a document that you have read. Without a version, creates a document.",
  inputSchema: { name, text: z.string(), version: z.string().optional() },
}, (input) => write(input.name, input.text, input.version));

await server.connect(new StdioServerTransport());
