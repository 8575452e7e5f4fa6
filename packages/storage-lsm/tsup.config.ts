import { defineConfig } from 'tsup';
// @boundaries-ignore the engines and their base share this step of the build
import { withoutBareImports } from '../../scripts/build/bare-imports.ts';
// @boundaries-ignore both engines and the kit build their workers in the same way
import { inlineWorkerForEsbuild } from '../../scripts/build/inline-worker.mjs';
// @boundaries-ignore what to build is decided once, at the root
import base from '../../scripts/build/package.ts';

export default defineConfig(
  base({
    // The user's runtime or bundler chooses the version of this entry.
    external: ['@ds/storage-lsm/internal/platform'],
    esbuildPlugins: [inlineWorkerForEsbuild],
    plugins: [withoutBareImports],
  }),
);
