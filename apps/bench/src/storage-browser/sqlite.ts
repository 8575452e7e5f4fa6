import { readdirSync, readFileSync } from 'node:fs';
import { peerFile, peerVersion } from '../contender.ts';
import { measureInChromium } from './chromium.ts';

const name = '@sqlite.org/sqlite-wasm';
const folder = peerFile(`${name}/dist`);
const files = readdirSync(folder).map((file) => [file, readFileSync(`${folder}/${file}`)]);
await measureInChromium(
  'sqlite',
  {
    name,
    version: peerVersion(name),
    configuration: 'opfs-sahpool, WAL, 32 MB cache, WITHOUT ROWID',
  },
  { assets: Object.fromEntries(files) },
);
