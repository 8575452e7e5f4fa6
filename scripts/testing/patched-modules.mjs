// The part of the module hooks that plants a bug. Tests use it through `@ds/internal/planted`.
//
// Importing `scenario.ts?patch=EDITS` gives a second instance of that module, which runs the edited
// sources. Only the edited files, and the modules that import them directly or indirectly, are
// loaded again, under URLs that end in `?planted=N`. All others are shared with the original, and
// so stay compiled and optimized. A new process for each bug would pay a second or more for that.
import { readFileSync } from 'node:fs';

const ROOT_URL = new URL('../../', import.meta.url);
const REQUEST = '?patch=';
const COPY = '?planted=';

/** @type {Map<string, Set<string>>} the URLs of the modules that import a URL */
const importers = new Map();
/** @type {Set<string>[]} for each patch, the URLs of the modules that are loaded again */
const copied = [];
/** @type {Map<string, string>} the edited sources, by the URL of the copy */
export const patchedSources = new Map();

/**
 * Follows each resolved import: it records those of the originals, and redirects those of copies.
 * @param {string} url what the import resolves to
 * @param {string} parentURL the module that contains it
 * @returns {string} the URL to load
 */
export function routeImport(url, parentURL) {
  if (url.includes(REQUEST)) return plant(url);

  const [, patch] = parentURL.split(COPY);
  if (patch !== undefined) return copied[Number(patch)].has(url) ? url + COPY + patch : url;

  if (!importers.has(url)) importers.set(url, new Set());
  importers.get(url).add(parentURL);
  return url;
}

/** @param {string} request the URL of a module that is already loaded, followed by the edits */
function plant(request) {
  const [entry, edits] = request.split(REQUEST);
  const suffix = COPY + copied.length;
  const stale = new Set();
  const sources = new Map();

  for (const { file, find, replace } of JSON.parse(decodeURIComponent(edits))) {
    const url = new URL(file, ROOT_URL);
    const pieces = (sources.get(url.href) ?? readFileSync(url, 'utf8')).split(find);
    if (pieces.length !== 2) {
      throw new Error(
        `a patch must match exactly once, but ${file} has ${pieces.length - 1} matches of:\n${find}`,
      );
    }
    sources.set(url.href, pieces.join(replace));

    const dependents = dependentsOf(url.href);
    if (!dependents.has(entry)) throw new Error(`the patched ${file} is not imported by ${entry}`);
    for (const dependent of dependents) stale.add(dependent);
  }

  copied.push(stale);
  for (const [url, source] of sources) patchedSources.set(url + suffix, source);
  return entry + suffix;
}

/** @returns {Set<string>} `url` and all modules that import it, directly or indirectly */
function dependentsOf(url) {
  const dependents = new Set([url]);
  // The iteration also visits what it adds.
  for (const each of dependents) {
    for (const importer of importers.get(each) ?? []) dependents.add(importer);
  }
  return dependents;
}
