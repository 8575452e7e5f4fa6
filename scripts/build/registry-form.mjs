// What a package needs on a registry, where it stands without the repository around it.
import { posix } from 'node:path';

/**
 * @typedef {object} Location
 * @property {string} repository the web address, without a trailing slash
 * @property {string} commit
 * @property {string} folder the package's folder in the repository; empty for the root
 */

/**
 * The repository's web address, from the one setting that holds it.
 * @returns {string | undefined} undefined unless it is an https URL without credentials or a query
 */
export function repositoryAddress(environment = process.env) {
  const address = environment.DS_REPOSITORY_URL?.replace(/(\.git)?\/*$/, '');
  return /^https:\/\/[\w.:-]+(\/[\w.~-]+)+$/.test(address ?? '') ? address : undefined;
}

/**
 * @param {Record<string, any>} manifest
 * @param {Location} location
 */
export function registryManifest(manifest, { repository, commit, folder }) {
  return {
    ...manifest,
    homepage: `${urlOf(repository, 'tree', commit, folder)}#readme`,
    bugs: { url: `${repository}/issues` },
    repository: { type: 'git', url: `git+${repository}.git`, ...(folder && { directory: folder }) },
  };
}

const CODE_OR_LINK = /^```.*?^```|(!\[[^\]]*)?\]\((?![a-z]+:|#)([^)\s]+)\)|`[^`\n]*`/gms;

/** In the root's README, the sentence that the packages are unpublished leads to a block of commands. */
const CLONE_COMMANDS = /^The packages are not on a public registry yet.*\n\n```sh.*\n[^`]*```/m;
const KIT_COMMANDS = `This is \`@ds/kit\`, which has all packages in one: import \`@ds/raft\` as \`@ds/kit/raft\`. It needs Node 26 or newer.

\`\`\`sh
npm install @ds/kit
npx ds demo    # a replicated key-value store that survives kill -9
\`\`\``;

/**
 * Points relative links at the published commit, and installs from the registry.
 * @param {string} readme
 * @param {Location} location
 */
export function registryReadme(readme, { repository, commit, folder }) {
  const linked = readme.replace(CODE_OR_LINK, (text, image, target) => {
    if (target === undefined) return text;
    const url = urlOf(repository, image ? 'raw' : 'blob', commit, posix.join(folder, target));
    return `${image ?? ''}](${url})`;
  });
  return (folder === '' ? linked.replace(CLONE_COMMANDS, KIT_COMMANDS) : linked)
    .replace(/^The packages are not on a public registry yet\..*\n\n/gm, '')
    .replace(/npm run pack -- ([a-z][a-z-]*(?: [a-z][a-z-]*)*)/g, (_, names) => {
      return `npm install ${names.replace(/\S+/g, '@ds/$&')}`;
    });
}

function urlOf(...parts) {
  return parts.filter(Boolean).join('/');
}
