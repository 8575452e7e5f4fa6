import { defineConfig } from 'tsup';
// @boundaries-ignore what to build is decided once, at the root
import { keepConstants } from '../../scripts/build/keep-constants.ts';
// @boundaries-ignore as above
import base from '../../scripts/build/package.ts';

export default defineConfig(base({ plugins: [keepConstants] }));
