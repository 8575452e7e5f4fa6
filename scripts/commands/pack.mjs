// `npm run pack -- PACKAGE ... [--out DIR]`: writes the tarballs of packages and of their `@ds`
// dependencies, and prints the commands that install them.

import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { packTarballs, withDependencies } from '../build/tarballs.mjs';
import { build } from '../setup/build.mjs';
import { shellWord } from '../setup/npm.mjs';
import { Stop } from '../setup/stop.mjs';
import { publicPackages, SCRATCH } from '../setup/workspace.mjs';

const USAGE = 'usage: npm run pack -- PACKAGE ... [--out DIRECTORY]';

/** @param {string[]} args */
export async function run(args) {
  const { values, positionals } = parse(args);
  const known = publicPackages().map(({ name }) => name);
  const help = `${USAGE}\nPackages: ${known.join(', ')}.`;
  if (values.help) {
    console.log(help);
    return 0;
  }
  const wanted = positionals.map((name) => name.replace(/^@ds\//, ''));
  if (wanted.length === 0) throw new Stop(help);
  const unknown = wanted.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Stop(`There is no package named ${unknown}.\n${help}`);

  const names = withDependencies(wanted.map((name) => `@ds/${name}`));
  // npm runs scripts in the root; INIT_CWD is where the user typed the command.
  const folder = resolve(process.env.INIT_CWD ?? '.', values.out ?? join(SCRATCH, 'tarballs'));
  await build(names);
  const tarballs = await packTarballs(names, folder);
  const files = names.map((name) => shellWord(tarballs.get(name))).join(' ');
  console.log(`Packed ${names.join(', ')}. In your project, run one of:\n`);
  console.log(`npm install ${files}\n\npnpm add ${files}`);
  return 0;
}

function parse(args) {
  const options = { out: { type: 'string' }, help: { type: 'boolean' } };
  try {
    return parseArgs({ args, options, allowPositionals: true });
  } catch (error) {
    throw new Stop(`${error.message}\n${USAGE}`);
  }
}
