/** The sagas of the previous release. `--checkout` names an installed, built checkout of it. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { type Kit, measureSagas, orderFunction } from './sagas.ts';

const { checkout } = parseArgs({ options: { checkout: { type: 'string' } } }).values;
if (!checkout) throw new Error('the peer `release` needs --checkout with a built checkout');

const pathOf = (file: string): string => resolve(checkout, 'packages', file);
const entries = [
  'saga/dist/index',
  'saga/dist/postgres',
  'storage/dist/node',
  'storage-lsm/dist/index',
];
const modules = entries.map((entry) => import(pathToFileURL(pathOf(`${entry}.js`)).href));
const kit: Kit = Object.assign({}, ...(await Promise.all(modules)));
const { version } = JSON.parse(readFileSync(pathOf('saga/package.json'), 'utf8'));
await measureSagas(
  kit,
  { name: 'release', version, configuration: 'on storage-lsm, defaults' },
  orderFunction(kit.saga),
);
