import js from "@eslint/js";
import globals from "globals";

// The dashboard runs in a browser, everything else in Node.js.
const dashboard = ["**/dashboard/**"];

export default [
    js.configs.recommended,
    { files: dashboard, languageOptions: { globals: globals.browser } },
    { ignores: dashboard, languageOptions: { globals: globals.node } },
];
