import { defineConfig } from 'tsup';
// @boundaries-ignore the engines and their base share this step of the build
import { withoutBareImports } from '../../scripts/build/bare-imports.ts';
// @boundaries-ignore what to build is decided once, at the root
import base from '../../scripts/build/package.ts';

// msgpackr is bundled, because installing it would also install its optional native addon. Besides,
// a worker has no import map, so a site without a bundler can load only the names of our packages.
export default defineConfig(
  base({
    external: ['@ds/storage/internal/msgpack'],
    noExternal: [/^msgpackr\b/],
    plugins: [withoutBareImports],
  }),
);
