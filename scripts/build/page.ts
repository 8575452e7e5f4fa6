import { defaultClientConditions, type UserConfig } from 'vite';

/** Builds an app's `web` folder into static files that its demo serves from `dist/web`. */
const page: UserConfig = {
  base: './',
  oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
  // From the sources, so that no package has to be built first.
  resolve: { conditions: ['@ds/source', ...defaultClientConditions] },
  worker: {
    // Only a module can load parts of itself on demand.
    format: 'es',
    // Vite would leave the annotations for tree shaking in a worker's bundle.
    rolldownOptions: { output: { comments: { annotation: false } } },
  },
  build: {
    outDir: '../dist/web',
    emptyOutDir: true,
    target: 'es2022',
    modulePreload: false,
    assetsInlineLimit: 0,
  },
};

export default page;
