// Creates a package with the layout that all packages here have: `node scripts/new-package.mjs NAME
// LAYER [ENTRY ...]`.
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './setup/workspace.mjs';

const LAYERS = ['port', 'upper-port', 'value', 'driver', 'mechanism', 'database', 'kit'];
const USAGE = `usage: node scripts/new-package.mjs NAME ${LAYERS.join('|')} [ENTRY ...]`;

const [name = '', layer = '', ...entries] = process.argv.slice(2);
const folder = join(ROOT, 'packages', name);
if (name === '' || name.startsWith('--')) stop(USAGE, 2);
for (const each of [name, ...entries]) {
  if (/^[a-z][a-z0-9-]*$/.test(each)) continue;
  stop(`invalid name '${each}': use lower-case letters, digits and dashes.\n${USAGE}`, 2);
}
if (!LAYERS.includes(layer)) stop(`There is no layer '${layer}'.\n${USAGE}`, 2);
if (existsSync(folder)) stop(`packages/${name} already exists`, 1);

write('package.json', json(manifest()));
write('turbo.json', compactJson({ extends: ['//'], tags: [layer] }));
write(
  'tsconfig.json',
  compactJson({ extends: '../../tsconfig.base.json', include: ['src', 'test', 'examples'] }),
);
write('tsup.config.ts', tsupConfig());
for (const entry of ['index', ...entries]) write(`src/${entry}.ts`, 'export {};\n');
write('test/unit/validation.test.ts', validationTest());
write('README.md', readme());
console.log(
  `Created packages/${name}. Next: run \`npx pnpm@12 install\`, write its README, and run \`npm run reference\`.`,
);

function manifest() {
  return {
    name: `@ds/${name}`,
    version: '0.0.0',
    description: '',
    keywords: ['distributed-systems'],
    license: 'MIT',
    type: 'module',
    sideEffects: false,
    engines: { node: '>=26' },
    files: ['dist', 'docs', 'src'],
    main: './dist/index.cjs',
    module: './dist/index.js',
    types: './dist/index.d.ts',
    ...(entries.length > 0 && { typesVersions: { '*': olderTypes() } }),
    exports: {
      '.': target('index'),
      ...Object.fromEntries(entries.map((entry) => [`./${entry}`, target(entry)])),
      './package.json': './package.json',
    },
    ds: { browserSafe: true },
    scripts: {
      build: 'tsup',
      prepack: 'tsup',
      test: 'vitest run --config ../../vitest.config.ts --mode quick',
      'test:release': 'vitest run --config ../../vitest.config.ts --mode release',
    },
    publishConfig: { access: 'public' },
    devDependencies: { '@ds/internal': 'workspace:*' },
  };
}

/** Sources first, so that nothing has to be built for tests and types. */
function target(entry) {
  return {
    '@ds/source': `./src/${entry}.ts`,
    import: { types: `./dist/${entry}.d.ts`, default: `./dist/${entry}.js` },
    require: { types: `./dist/${entry}.d.cts`, default: `./dist/${entry}.cjs` },
  };
}

/**
 * TypeScript's `node10` resolution does not read `exports`. It finds the further entries by these.
 */
function olderTypes() {
  return Object.fromEntries(entries.map((entry) => [entry, [`./dist/${entry}.d.ts`]]));
}

function tsupConfig() {
  return `import { defineConfig } from 'tsup';
// @boundaries-ignore what to build is decided once, at the root
import base from '../../scripts/build/package.ts';

export default defineConfig(base());
`;
}

/** A test that fails until every export has a valid call listed. */
function validationTest() {
  return `import { sweepValidation } from '@ds/internal/sweep';
import * as exported from '../../src/index.ts';

sweepValidation(exported, {});
`;
}

/** A README skeleton. scripts/rules/package-page.ts checks the result. */
function readme() {
  const install =
    'The packages are not on a public registry yet. ' +
    'In a clone of the repository, this prints the install command for your project:\n\n' +
    `\`\`\`sh\nnpm run pack -- ${name}\n\`\`\``;
  const rest = ['Guarantees and limits', 'Performance', 'Documentation'];
  const reference = '[API reference](docs/api.md)\n';
  const sections = rest.map((title) => `## ${title}\n`);
  return [`# @ds/${name}\n`, `## Install\n\n${install}\n`, ...sections, reference].join('\n');
}

function json(value) {
  return `${JSON.stringify(value, null, 2)}\n`;
}

/** Short arrays on one line, as the formatter wants them everywhere but in package.json. */
function compactJson(value) {
  return json(value).replace(
    /\[\s+([^[\]{}]*?)\s+\]/g,
    (_, items) => `[${items.replace(/\s+/g, ' ')}]`,
  );
}

function write(file, text) {
  mkdirSync(join(folder, file, '..'), { recursive: true });
  writeFileSync(join(folder, file), text);
}

function stop(sentence, code) {
  console.error(sentence);
  process.exit(code);
}
