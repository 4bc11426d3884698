// Searches the sections that search-index.js defines. It runs in the browser, so the static site needs no server.
"use strict";

const maxResults = 40;
const input = document.querySelector("input[name=q]");

// parseQuery returns a pattern for each word. Common endings are dropped, so that "drains" also finds "draining".
function parseQuery(query) {
  const words = query.toLowerCase().match(/[\p{L}\p{N}_]+/gu) ?? [];
  return [...new Set(words)].map((word) => new RegExp(word.replace(/(?<=.{4})(ing|ed|es|s)$/, ""), "gi"));
}

function count(text, pattern) {
  return text.match(pattern)?.length ?? 0;
}

// search returns the sections with the most words of the query, best first. Rare words, words in headings and the exact
// phrase count for more, and so does a short section.
function search(query, patterns) {
  const phrase = query.trim().toLowerCase();
  const hits = sections.map((section) => ({ section, words: 0, score: 0 }));
  for (const pattern of patterns) {
    const found = hits.filter(({ section }) => `${section.page} ${section.heading} ${section.text}`.search(pattern) >= 0);
    const rarity = Math.log(1 + sections.length / found.length);
    for (const hit of found) {
      const { page, heading, text } = hit.section;
      const uses = count(text, pattern);
      hit.words++;
      hit.score += rarity * (2 * count(heading, pattern) + count(page, pattern) + (3 * uses) / (uses + 1 + text.length / 1500));
    }
  }

  for (const hit of hits) {
    if (hit.section.heading.toLowerCase() === phrase) hit.score *= 2;
    if (`${hit.section.heading} ${hit.section.text}`.toLowerCase().includes(phrase)) hit.score *= 2;
  }

  const most = Math.max(1, ...hits.map((hit) => hit.words));
  return hits.filter((hit) => hit.words === most).sort((a, b) => b.score - a.score);
}

function element(tag, ...children) {
  const e = document.createElement(tag);
  e.append(...children);
  return e;
}

// excerpt returns the text around the phrase, or else around the longest word, with the words marked.
function excerpt(text, query, patterns) {
  const longestFirst = patterns.toSorted((a, b) => b.source.length - a.source.length);
  const places = [text.toLowerCase().indexOf(query.trim().toLowerCase()), ...longestFirst.map((p) => text.search(p))];
  const at = places.find((place) => place >= 0) ?? 0;
  const start = at < 80 ? 0 : text.lastIndexOf(" ", at - 60) + 1;
  const end = text.indexOf(" ", start + 220);
  const shown = (start > 0 ? "… " : "") + (end < 0 ? text.slice(start) : text.slice(start, end) + " …");

  const parts = shown.split(new RegExp(`(${longestFirst.map((p) => p.source).join("|")})`, "i"));
  return element("p", ...parts.map((part, i) => (i % 2 ? element("mark", part) : part)));
}

function summarize(hits, patterns) {
  if (patterns.length === 0) return "Type a command, a setting, an alert or words from an error message.";
  if (hits.length === 0) return "Nothing was found. Try other words.";

  const total = hits.length === 1 ? "1 section" : `${hits.length} sections`;
  const shown = hits.length > maxResults ? ` These are the best ${maxResults}.` : "";
  return hits[0].words < patterns.length ? `No section has every word. Found ${total} with some.${shown}` : `Found ${total}.${shown}`;
}

function show() {
  const patterns = parseQuery(input.value);
  const hits = search(input.value, patterns);
  const items = hits.slice(0, maxResults).map(({ section }) => {
    const link = element("a", section.heading === section.page ? section.page : `${section.page} › ${section.heading}`);
    link.href = section.url;
    return element("li", link, excerpt(section.text, input.value, patterns));
  });

  document.getElementById("summary").textContent = summarize(hits, patterns);
  document.getElementById("results").replaceChildren(...items);
}

input.value = (new URLSearchParams(location.search).get("q") ?? "").slice(0, input.maxLength);
input.addEventListener("input", () => {
  show();
  history.replaceState(null, "", "?" + new URLSearchParams({ q: input.value }));
});
show();
