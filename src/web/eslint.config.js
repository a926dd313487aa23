// SPDX-License-Identifier: MIT
// ESLint's rules for all JavaScript in src. Prettier does the layout, and tsc the types.
import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  {
    languageOptions: { globals: globals.browser },
    rules: { "one-var": ["error", "never"] },
  },
];
