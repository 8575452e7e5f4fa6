/**
 * Runs `write-goldens.ts` with every `@ds` import resolved to the built checkout in DS_RELEASE. If
 * that is this checkout, libraries run from their sources.
 */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { defineConfig, type ViteUserConfig } from 'vitest/config';

const given = process.env.DS_RELEASE ?? '';
const here = realpathSync(join(import.meta.dirname, '../../../..'));
const isHere = existsSync(given) && realpathSync(given) === here;
if (!isAbsolute(given) || !(isHere || existsSync(join(given, 'apps/kv-store/dist/server.js')))) {
  throw new Error(
    `DS_RELEASE must be the absolute path of a built checkout, got '${given}'; see apps/compat/README.md`,
  );
}
const checkout = realpathSync(given);

function resolveId(specifier: string): string | undefined {
  const [, name, subpath = ''] = /^@ds\/([^/]+)(\/.+)?$/.exec(specifier) ?? [];
  // The helpers of `@ds/internal` belong to these tests, and have no build.
  if (isHere || name === undefined || name === 'internal') return undefined;
  const directory = join(checkout, 'packages', name);
  // The formats of a later package or entry point are imported, but not written.
  if (!existsSync(directory)) return undefined;
  const { exports } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
  const entry = exports[`.${subpath}`];
  return entry && join(directory, (entry.import ?? entry).default);
}

// CodeMirror rejects the extensions of another copy, so the formats use the checkout's.
const editorAliases = Object.fromEntries(
  ['@codemirror/state', '@codemirror/view'].map((name) => [
    name,
    join(checkout, 'packages/crdt/node_modules', name, 'dist/index.js'),
  ]),
);

// vitest passes the conditions on to Node, which would resolve a release's imports to its sources.
const conditions = isHere ? ['@ds/source', 'node'] : ['node'];

const config: ViteUserConfig = defineConfig({
  root: import.meta.dirname,
  resolve: { conditions, alias: editorAliases },
  ssr: { resolve: { conditions } },
  plugins: [{ name: 'release', enforce: 'pre', resolveId }],
  test: {
    include: ['write-goldens.ts'],
    reporters: ['verbose'],
    testTimeout: 120_000,
    server: { deps: { external: [/\/packages\/[^/]+\/dist\//] } },
  },
});

export default config;
