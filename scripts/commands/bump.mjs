// `npm run bump`: turns the pending changesets into a version and its changelogs.
// Changesets leaves out the root, which is the manifest of `@ds/kit`.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { shortChangelog } from '../build/changelog.mjs';
import { handOver } from '../setup/child.mjs';
import { Stop } from '../setup/stop.mjs';
import { publicPackages, ROOT, readJson, tool } from '../setup/workspace.mjs';

/** @param {string[]} args */
export async function run(args) {
  if (args.length > 0) throw new Stop('usage: npm run bump');
  const changeset = tool('@changesets/cli', 'bin.js');
  const code = await handOver(process.execPath, [changeset, 'version'], { cwd: ROOT });
  if (code !== 0) return code;
  for (const { dir } of publicPackages()) {
    const changelog = join(dir, 'CHANGELOG.md');
    writeFileSync(changelog, shortChangelog(readFileSync(changelog, 'utf8')));
  }
  const { version } = publicPackages()[0].manifest;
  const file = join(ROOT, 'package.json');
  writeFileSync(file, `${JSON.stringify({ ...readJson(file), version }, null, 2)}\n`);
  return 0;
}
