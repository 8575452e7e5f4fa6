/** The command that extracts a pack, so that its files can be read, searched and compared. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { readPack, writeTree } from './pack.ts';

function fail(message: string): never {
  console.error(message);
  process.exit(2);
}

// npm runs a script in the folder of its package, and names the caller's folder in INIT_CWD.
const paths = process.argv.slice(2).map((path) => resolve(process.env.INIT_CWD ?? '', path));
if (paths.length !== 2) fail('usage: npm run extract --prefix apps/compat -- PACK NEW_DIRECTORY');
const [pack, directory] = paths as [string, string];
if (!existsSync(pack)) fail(`${pack} does not exist; name a .br file of a golden directory`);
if (existsSync(directory)) fail(`${directory} exists; name a new directory`);

const files = readPack(pack);
writeTree(directory, files);
console.log(`extracted ${files.size} files to ${directory}`);
