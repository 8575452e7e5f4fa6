// `npm run bench -- PACKAGE [--rounds N] [--syncs] [--json]`: measures a package against its peers.
// `npm run bench -- --write [PACKAGE… | PAGE.md…] [--saved]` rewrites the figures in the docs.
//
// The peers are installed here and only here, into apps/bench/peers/node_modules: neither the demo
// nor the tests ever download them.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { build } from '../setup/build.mjs';
import { handOver } from '../setup/child.mjs';
import { install } from '../setup/install.mjs';
import { Stop } from '../setup/stop.mjs';
import { ROOT, readJson } from '../setup/workspace.mjs';

const BENCH = join(ROOT, 'apps/bench');

/** @param {string[]} args */
export async function run([name, ...args]) {
  const known = readdirSync(join(BENCH, 'src')).filter((folder) =>
    existsSync(join(BENCH, 'src', folder, 'index.ts')),
  );
  const isWrite = name === '--write';
  if (!isWrite && !known.includes(name)) {
    const usage =
      'usage: npm run bench -- PACKAGE [--rounds N] [--syncs] [--json]\n' +
      '       npm run bench -- --write [PACKAGE… | PAGE.md…] [--saved] [--only TEXT] [--headlines]';
    const wrong = !name || name.startsWith('-') ? '' : `There is no bench named '${name}'.\n`;
    throw new Stop(`${wrong}${usage}\nPackages with a bench: ${known.sort().join(', ')}.`);
  }
  const peers = join(BENCH, 'peers');
  if (Object.keys(readJson(join(peers, 'package.json')).dependencies ?? {}).length > 0) {
    const manifests = [join(peers, 'package.json')];
    // The addons ship prebuilt binaries, and pnpm fails on build scripts that it was not told to skip.
    await install({ dir: peers, manifests, args: ['--ignore-workspace', '--ignore-scripts'] });
  }
  // An app is measured in its built form. The kv bench has kv-store as a peer.
  const app = name === 'kv' || isWrite ? 'kv-store' : name;
  const isApp = existsSync(join(ROOT, 'apps', app, 'package.json'));
  await build(['@ds/bench', ...(isApp ? [`@ds/${app}`] : [])]);
  const program = isWrite
    ? [join(BENCH, 'dist/pages/main.js')]
    : [join(BENCH, 'dist/main.js'), name];
  return handOver(process.execPath, [...program, ...args], { cwd: ROOT });
}
