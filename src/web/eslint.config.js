// SPDX-License-Identifier: MIT
// ESLint's rules for all JavaScript in src. Prettier does the layout, and tsc the types.
// For a test, run this in the repository's root: src/web/node_modules/.bin/eslint -c src/web/eslint.config.js FILE
import js from "@eslint/js";
import globals from "globals";

// Returns the types that a JSDoc comment names: what is in braces after a tag.
function typesOf(comment) {
  return [...comment.matchAll(/@\w+\s*\{/g)].map(({ index, 0: tag }) => {
    let end = index + tag.length;
    for (let depth = 1; depth > 0 && end < comment.length; end++) depth += { "{": 1, "}": -1 }[comment[end]] ?? 0;
    return comment.slice(index + tag.length, end - 1);
  });
}

// Forbids what switches the type checker off. typescript-eslint has such rules, but they don't read JSDoc.
const noUncheckedTypes = {
  create: (context) => ({
    Program() {
      for (const { type, value, loc } of context.sourceCode.getAllComments()) {
        if (/@ts-(ignore|nocheck|expect-error)/.test(value)) context.report({ loc, message: "Fix the type error." });
        if (type === "Block" && typesOf(value).some((each) => /\b(any|Function|Object)\b|^[*?]$/.test(each)))
          context.report({ loc, message: "Name the type, or use `unknown`." });
      }
    },
  }),
};

// The sources of what the npm package exports: `exports` in client/package.json.
const EXPORTED = "client/(index|list|saved)\\.js|bindings/(codemirror|kit|prosemirror|tiptap)\\.js";

export default [
  js.configs.recommended,
  {
    languageOptions: { globals: globals.browser },
    linterOptions: { reportUnusedDisableDirectives: "error" },
    plugins: { weft: { rules: { "no-unchecked-types": noUncheckedTypes } } },
    rules: {
      camelcase: ["error", { properties: "never" }], // the HTTP API and the core's exports are in snake_case
      eqeqeq: "error",
      "no-nested-ternary": "error",
      "no-restricted-syntax": [
        "error",
        {
          selector: "CallExpression[callee.object.name=Object][callee.property.name=assign] > ThisExpression.arguments",
          message: "Declare the fields, and assign each of them.",
        },
        { selector: ":matches(MethodDefinition, PropertyDefinition)[key.name=/._/]", message: "Use camelCase." },
      ],
      "no-unused-vars": ["error", { ignoreRestSiblings: true }],
      "no-var": "error",
      "one-var": ["error", "never"],
      "prefer-const": ["error", { destructuring: "all" }],
      "weft/no-unchecked-types": "error",
    },
  },
  {
    files: ["editor/**", "cluster/**"],
    rules: {
      "no-restricted-imports": [
        "error",
        {
          patterns: [
            {
              regex: `^(\\.\\./)+(?!(${EXPORTED})$)(client|core|bindings)/`,
              message: "The pages use only what any application can import from weft-client.",
            },
          ],
        },
      ],
    },
  },
  { files: ["*.mjs", "tests/**"], languageOptions: { globals: globals.node } },
];
