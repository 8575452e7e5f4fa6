/** Bundles the sources for a browser with vite, as a user would bundle the published package. */
import { fileURLToPath } from 'node:url';
import { build } from 'vite';

export interface Bundle {
  readonly code: string;
  /** The modules that `code` imports on demand, by path. */
  readonly lazy: ReadonlyMap<string, string>;
  /** The warnings of vite. */
  readonly complaints: string[];
}

/** Bundles `main` into the minified module /main.js. */
export async function bundle(main: string): Promise<Bundle> {
  const complaints: string[] = [];
  const warn = (text: string): void => void complaints.push(text);
  const entry = '\0main';
  const output = await build({
    root: fileURLToPath(new URL('../..', import.meta.url)),
    configFile: false,
    customLogger: {
      info() {},
      clearScreen() {},
      hasErrorLogged: () => false,
      hasWarned: false,
      warn,
      warnOnce: warn,
      error: warn,
    },
    plugins: [
      {
        name: 'main',
        resolveId: (id, importer) => {
          if (id === 'main') return entry;
          if (importer === entry && id === '@ds/transport-ws/browser') {
            return fileURLToPath(new URL('../../src/browser.ts', import.meta.url));
          }
          return undefined;
        },
        load: (id) => (id === entry ? main : undefined),
      },
    ],
    resolve: { conditions: ['@ds/source', 'module', 'browser', 'import', 'default'] },
    build: {
      write: false,
      target: 'es2022',
      minify: true,
      modulePreload: false,
      rollupOptions: { input: 'main', output: { format: 'es', entryFileNames: 'main.js' } },
    },
  });
  const [made] = [output].flat();
  if (made === undefined || !('output' in made)) throw new Error('vite produced no output');
  const [{ code }, ...others] = made.output;
  const lazy = new Map<string, string>();
  for (const file of others) if (file.type === 'chunk') lazy.set(`/${file.fileName}`, file.code);
  return { code, lazy, complaints };
}
