// Shortens a changelog that Changesets has written. Pure.

const RELEASES_KEPT = 2;
const FOOTER =
  'Git has the earlier releases, and [Upgrading](../../UPGRADING.md#earlier-releases) their steps.';

/** All packages share one version, so these entries say nothing. */
const DEPENDENCIES = /^(- Updated dependencies\b.*| *- @ds\/\S+@\S+)\n/gm;
const EMPTY_SECTION = /\n### .*\s*(?=\n### |$)/g;

/**
 * Keeps the latest releases, without their lists of updated dependencies.
 * @param {string} changelog
 */
export function shortChangelog(changelog) {
  const [title = '', ...releases] = `${changelog.replace(FOOTER, '')}\n`.split(/^(?=## )/m);
  const kept = releases.slice(0, RELEASES_KEPT).map((release) => {
    const rest = release.replace(DEPENDENCIES, '').replace(EMPTY_SECTION, '').trim();
    return rest.includes('\n') ? rest : `${rest}\n\nNo changes.`;
  });
  return `${[title.trim(), ...kept, FOOTER].join('\n\n')}\n`;
}
