// Usage: node ask.js SITE QUESTION...
// Runs the search of an exported site, and prints a line with the first three results of each question.
const { readFileSync } = require("node:fs");
const { runInThisContext } = require("node:vm");

const [site, ...questions] = process.argv.slice(2);
const read = (name) => readFileSync(`${site}/${name}`, "utf8");
for (const [, script] of read("search.html").matchAll(/<script defer src="(.*?)"/g)) {
  if (script !== "search.js") runInThisContext(read(script)); // that one needs a browser
}

for (const question of questions) {
  const best = search(question).slice(0, 3);
  console.log(best.map((hit) => hit.url.replace(".html", "")).join(" "));
}
