// Ranks the sections that search-index.js defines. MiniSearch scores each word, and this file combines the scores.
"use strict";

// These weights are relative to one of the question's own words in a section's text.
const fieldWeights = { heading: 6, page: 1, links: 5, text: 1 };
const synonymWeight = 0.7;
const phraseWeight = 1.5;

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

// search returns the sections that have any word of a question, best first, each with the terms that it matched.
function search(question) {
  const hits = sections.map((section) => ({ section, score: 0, words: 0, terms: [] }));
  for (const term of new Set(termsOf(question))) {
    for (const { id, score, terms } of lookUp(term)) {
      hits[id].score += score;
      hits[id].words++;
      hits[id].terms.push(...terms);
    }
  }

  const phrase = question.trim().toLowerCase();
  for (const hit of hits) {
    const { heading, text, weight = 1 } = hit.section;
    hit.score *= Math.sqrt(hit.words);

    // A flag such as --for consists of stop words, so only this finds it.
    if (phrase && `${heading} ${text}`.toLowerCase().includes(phrase)) hit.score = (hit.score + 1) * phraseWeight;
    hit.score *= weight;
  }
  return hits.filter((hit) => hit.score > 0).sort((a, b) => b.score - a.score);
}
