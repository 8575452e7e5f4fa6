// The order of search results.

/** Multiplies Pagefind's score, which favours short pages such as those of the reference. */
const WEIGHTS = { guide: 1, reference: 0.6, internals: 0.6, contents: 0.3, changelog: 1 };

/**
 * Returns Pagefind's results, best first. Changelogs follow all other pages. Within each of the two,
 * the pages that have the words as a phrase come first. A phrase is a topic and not a name in code,
 * so among those the guides lead. The same holds for one word in lower case.
 */
export async function find(pagefind, text) {
  // Pagefind would join `Promise<void>` into one word, which no page has.
  const query = text.replace(/[<>()[\]{},]+/g, ' ').trim();
  const isPhrase = /\s/.test(query) && !query.includes('"');
  const isWord = /^[a-z]+$/.test(query);
  const phrases = isPhrase ? (await pagefind.search(`"${query}"`)).results : [];
  const withPhrase = new Set(phrases.map(({ id }) => id));
  const ranked = [];
  for (const [kind, weight] of Object.entries(WEIGHTS)) {
    const { results } = await pagefind.search(query, { filters: { kind } });
    for (const result of results) {
      const match = isWord || withPhrase.has(result.id) ? Number(kind !== 'guide') : 2;
      const tier = (kind === 'changelog' ? 3 : 0) + match;
      ranked.push({ result, tier, score: result.score * weight });
    }
  }
  return ranked.sort((a, b) => a.tier - b.tier || b.score - a.score).map(({ result }) => result);
}
