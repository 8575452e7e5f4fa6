// The licences of the libraries in a bundle. They are found through the bundled files, so that a new
// library cannot be forgotten.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readJson } from '../setup/workspace.mjs';

/** Matches the path of a file up to the folder of its library. */
const LIBRARY_FOLDER = /^[^\0].*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/;

/**
 * A plugin for rolldown and Vite that adds the folder of each bundled library to `folders`.
 * @param {Set<string>} folders
 */
export function collectLibraries(folders) {
  return {
    name: 'collect-libraries',
    buildEnd() {
      for (const id of this.getModuleIds()) {
        const folder = id.match(LIBRARY_FOLDER)?.[0];
        if (folder !== undefined) folders.add(folder);
      }
    },
  };
}

/**
 * Joins the libraries' licences, in the order of their names.
 * @param {Set<string>} folders
 * @returns {string}
 */
export function noticesOf(folders) {
  const notices = [...folders].map((folder) => {
    const { name, version } = readJson(join(folder, 'package.json'));
    const file = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each));
    if (file === undefined) throw new Error(`${name} is bundled, but has no licence file`);
    const licence = readFileSync(join(folder, file), 'utf8').trim();
    return `The build of this package includes ${name} ${version}.\n\n${licence}\n`;
  });
  return [...new Set(notices)].sort().join('\n');
}
