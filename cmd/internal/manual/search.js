// Shows the results of rank.js. The search runs in the browser, so the static site needs no server.
"use strict";

const maxResults = 20;
const input = document.querySelector("input[name=q]");

function element(tag, ...children) {
  const e = document.createElement(tag);
  e.append(...children);
  return e;
}

// excerpt returns the text around the whole question, or else around the first matched term, with the terms marked.
function excerpt(text, question, terms) {
  const matched = (word) => terms.includes(stemmer(word.toLowerCase()));
  const phraseAt = text.toLowerCase().indexOf(question.toLowerCase());
  const at = phraseAt >= 0 ? phraseAt : ([...text.matchAll(wordPattern)].find(([word]) => matched(word))?.index ?? 0);
  const start = at < 80 ? 0 : text.lastIndexOf(" ", at - 60) + 1;
  const end = text.indexOf(" ", start + 220);
  const shown = (start > 0 ? "… " : "") + (end < 0 ? text.slice(start) : text.slice(start, end) + " …");

  const parts = shown.split(new RegExp(`(${wordPattern.source})`, "u"));
  return element("p", ...parts.map((part) => (matched(part) ? element("mark", part) : part)));
}

function summarize(hits, question) {
  if (question === "") return "Ask a question, or type a command, a flag, a setting, an alert or words from an error message.";
  if (hits.length === 0) return "Nothing was found. Try other words.";
  if (hits.length > maxResults) return `These are the ${maxResults} best matches.`;
  return hits.length === 1 ? "Found 1 section." : `Found ${hits.length} sections.`;
}

function show() {
  const question = input.value.trim();
  const hits = search(question);
  const items = hits.slice(0, maxResults).map(({ section, url, text, terms }) => {
    const named = section.heading === section.page || (section.reference && section.heading.startsWith(`${section.page} `));
    const link = element("a", named ? section.heading : `${section.page} › ${section.heading}`);
    link.href = url;
    return element("li", link, excerpt(text, question, terms));
  });

  document.getElementById("summary").textContent = summarize(hits, question);
  document.getElementById("results").replaceChildren(...items);
}

input.value = (new URLSearchParams(location.search).get("q") ?? "").slice(0, input.maxLength);
input.addEventListener("input", () => {
  show();
  history.replaceState(null, "", "?" + new URLSearchParams({ q: input.value }));
});
show();
