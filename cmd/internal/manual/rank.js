// Ranks the sections that search-index.js defines. MiniSearch scores each word, and this file combines the scores.
"use strict";

// These weights are relative to one of the question's own words in a section's text.
const fieldWeights = { heading: 6, page: 1, links: 5, text: 1 };
const synonymWeight = 0.7;
const phraseWeight = 1.5;

// A section gains this share of its score for each two neighbouring words of a question that it has side by side too.
const pairBonus = 0.25;

// Shorter words are not completed or corrected.
const minGuessLength = 4;

const wordPattern = /[\p{L}\p{N}]+/gu;

// wordsOf returns the words of a text that say something about its subject.
function wordsOf(text) {
  const spelled = spellings.reduce((t, [pattern, word]) => t.replace(pattern, word), text.toLowerCase());
  return (spelled.match(wordPattern) ?? []).filter((word) => !stopWords.has(word));
}

function termsOf(text) {
  return wordsOf(text).map(stemmer);
}

// weightedTerms repeats the terms of each field by its weight, as in BM25F. If the fields were scored separately, one
// word in a heading would outweigh the rest of a question.
function weightedTerms(section) {
  const repeated = ([field, weight]) => `${termsOf(section[field] ?? "").join(" ")} `.repeat(weight);
  return Object.entries(fieldWeights).map(repeated).join("");
}

const synonymGroups = synonyms.map(termsOf);
const index = new MiniSearch({ fields: ["terms"], searchOptions: { bm25: { k: 5, b: 0.6, d: 0 } } });
index.addAll(sections.map((section, id) => ({ id, terms: weightedTerms(section) })));

// pairsOf returns each two neighbouring terms, such as "health check".
function pairsOf(terms) {
  return terms.slice(1).map((term, i) => `${terms[i]} ${term}`);
}

// sectionPairs has the pairs of each section's heading and text.
const sectionPairs = sections.map(({ heading, text }) => new Set([heading, text].map(termsOf).flatMap(pairsOf)));

// lookUp returns each section's best match of a term or a synonym. An unknown term is taken as unfinished or misspelled.
function lookUp(term) {
  const related = new Set(synonymGroups.filter((group) => group.includes(term)).flat());
  const exact = index.search(term);

  // A rare synonym of a common term must not count for more than the term itself.
  const ceiling = exact[0]?.score ?? Infinity;
  const similar = [...related].flatMap((synonym) => index.search(synonym));
  for (const match of similar) match.score = Math.min(match.score, ceiling) * synonymWeight;

  let matches = [...exact, ...similar];
  if (matches.length === 0 && term.length >= minGuessLength) matches = index.search(term, { prefix: true, fuzzy: 0.2 });

  matches.sort((a, b) => a.score - b.score);
  return new Map(matches.map((match) => [match.id, match])).values();
}

// identifier matches the names that are no English words: flags, metrics, codes, and keys with several parts.
const identifier = /[-_.]|[a-z][A-Z]/;

// nameTests returns the ways in which a question may ask for a name in a section, from the most exact one down.
function nameTests(question) {
  const whole = question.trim().toLowerCase();
  const parent = stemmer(whole.split(".").at(-2) ?? "");
  const endsPath = (name) => !/\s/.test(whole) && whole.endsWith(`.${name.toLowerCase()}`);
  const words = (question.match(/[\w-]+/g) ?? []).filter((word) => /^--|_|[a-z][A-Z]/.test(word));
  return [
    (name) => name.toLowerCase() === whole,
    (name) => name === `--${whole}`,
    (name, section) => endsPath(name) && stemmer(section.heading.toLowerCase()) === parent, // as in pool.endpoints.weight
    endsPath,
    (name) => words.includes(name), // in a sentence, a name must not look like English
  ];
}

// findDefinitions sets the definition of each hit in the reference whose heading or rows define what a question names.
function findDefinitions(hits, question) {
  const reference = hits.filter((hit) => hit.section.reference);
  for (const isName of nameTests(question)) {
    for (const hit of reference) {
      const { heading, text, definitions = [] } = hit.section;
      const all = [{ names: [heading, heading.replace(/^meridian /, "")], text }, ...definitions];
      hit.definition = all.find(({ names }) => names.some((name) => isName(name, hit.section)));
    }
    if (reference.some((hit) => hit.definition)) return;
  }
}

// liftDefinitions moves up the hits that define a name in the question, and points them to its row. If the question is
// nothing but an identifier, they all come first. Otherwise only the best one moves, to make room for the guides: to the
// top for an identifier in a sentence, and to the second place for a word such as "drain".
function liftDefinitions(hits, question) {
  const defining = hits.filter((hit) => hit.definition);
  for (const hit of defining) {
    hit.text = hit.definition.text;
    if (hit.definition.id) hit.url = hit.url.replace(/#.*/, `#${hit.definition.id}`);
  }

  const exact = identifier.test(question) || defining.some((hit) => /[a-z][A-Z]/.test(hit.definition.names[0]));
  const lifted = exact && !/\s/.test(question.trim()) ? defining : defining.slice(0, 1);
  const rest = hits.filter((hit) => !lifted.includes(hit));
  rest.splice(exact || hits[0] === lifted[0] ? 0 : 1, 0, ...lifted);
  return rest;
}

// search returns the sections that have any word of a question, best first, each with the URL and text to show and
// the terms that it matched.
function search(question) {
  const hits = sections.map((section) => ({ section, url: section.url, text: section.text, score: 0, words: 0, terms: [] }));
  const asked = termsOf(question);
  for (const term of new Set(asked)) {
    for (const { id, score, terms } of lookUp(term)) {
      hits[id].score += score;
      hits[id].words++;
      hits[id].terms.push(...terms);
    }
  }

  const phrase = question.trim().toLowerCase();
  const pairs = [...new Set(pairsOf(asked))];
  for (const [id, hit] of hits.entries()) {
    const { heading, text, weight = 1 } = hit.section;
    hit.score *= Math.sqrt(hit.words);
    hit.score *= 1 + pairBonus * pairs.filter((pair) => sectionPairs[id].has(pair)).length;

    // A flag such as --for consists of stop words, so only this finds it.
    if (phrase && `${heading} ${text}`.toLowerCase().includes(phrase)) hit.score = (hit.score + 1) * phraseWeight;
    hit.score *= weight;
  }

  findDefinitions(hits, question);
  const found = hits.filter((hit) => hit.score > 0 || hit.definition);
  return liftDefinitions(found.sort((a, b) => b.score - a.score), question);
}
