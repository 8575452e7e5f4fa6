import { defineConfig } from 'tsup';
// @boundaries-ignore what to build is decided once, at the root
import base from '../../scripts/build/package.ts';

export default defineConfig(base({ external: ['@ds/storage/msgpack'] }));
