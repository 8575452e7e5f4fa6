/** Runs `write-goldens.ts` with every `@ds` import resolved to the built checkout in DS_RELEASE. */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { defineConfig, type ViteUserConfig } from 'vitest/config';

const given = process.env.DS_RELEASE ?? '';
if (!isAbsolute(given) || !existsSync(join(given, 'apps/kv-store/dist/server.js'))) {
  throw new Error(
    `DS_RELEASE must be the absolute path of a built checkout, got '${given}'; see apps/compat/README.md`,
  );
}
const checkout = realpathSync(given);

function resolveId(specifier: string): string | undefined {
  const [, name, subpath = ''] = /^@ds\/([^/]+)(\/.+)?$/.exec(specifier) ?? [];
  if (name === undefined) return undefined;
  const directory = join(checkout, 'packages', name);
  const { exports } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
  const entry = exports[`.${subpath}`];
  return join(directory, (entry.import ?? entry).default);
}

const config: ViteUserConfig = defineConfig({
  root: import.meta.dirname,
  plugins: [{ name: 'release', enforce: 'pre', resolveId }],
  test: {
    include: ['write-goldens.ts'],
    reporters: ['verbose'],
    testTimeout: 120_000,
    server: { deps: { external: [/\/packages\/[^/]+\/dist\//] } },
  },
});

export default config;
