// Usage: node follow.js URL PAGE MOVES
// Runs redirect.js as a browser would at URL, with these data attributes, and prints where it sends the reader.
const { readFileSync } = require("node:fs");
const { runInNewContext } = require("node:vm");

const [url, page, moves] = process.argv.slice(2);
const { search, hash } = new URL(url, "http://localhost");
runInNewContext(readFileSync("redirect.js", "utf8"), {
  document: { currentScript: { dataset: { page, moves } } },
  location: { search, hash, replace: (target) => process.stdout.write(target) },
  addEventListener() {},
  URLSearchParams,
});
