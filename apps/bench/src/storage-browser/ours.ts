import { ownVersion } from '../contender.ts';
import { measureInChromium } from './chromium.ts';

const name = '@ds/storage-btree';
await measureInChromium('btree', { name, version: ownVersion(name), configuration: 'defaults' });
