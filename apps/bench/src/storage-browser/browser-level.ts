import { peerFile, peerVersion } from '../contender.ts';
import { measureInChromium } from './chromium.ts';

const name = 'browser-level';
await measureInChromium(
  'level',
  { name, version: peerVersion(name), configuration: 'IndexedDB with its default durability' },
  { entries: { level: peerFile(`${name}/index.js`) } },
);
