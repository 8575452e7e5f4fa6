import { ownVersion } from '../contender.ts';
import { measureInChromium } from './chromium.ts';

const name = '@ds/storage-lsm';
await measureInChromium('lsm', { name, version: ownVersion(name), configuration: 'defaults' });
