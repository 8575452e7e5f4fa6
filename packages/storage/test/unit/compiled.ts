/**
 * Compiles the package's Node entry to JavaScript for child processes, because Node 20 cannot load
 * TypeScript. Types are stripped file by file, so no bundler is needed.
 */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import ts from 'typescript';

const PACKAGES = fileURLToPath(new URL('../../../', import.meta.url));

export interface Compiled {
  /** The URL of the module with `nodeFileSystem`. */
  readonly node: string;
  dispose(): void;
}

export function compile(): Compiled {
  const directory = mkdtempSync(join(tmpdir(), 'ds-storage-compiled-'));
  writeFileSync(join(directory, 'package.json'), '{ "type": "module" }');
  strip('storage', directory);
  for (const member of ['internal', 'clock']) {
    const home = join(directory, 'node_modules/@ds', member);
    mkdirSync(home, { recursive: true });
    const exports = { '.': './index.js', './*': './*.js' };
    writeFileSync(join(home, 'package.json'), JSON.stringify({ type: 'module', exports }));
    strip(member, home);
  }
  return {
    node: pathToFileURL(join(directory, 'node.js')).href,
    dispose: () => rmSync(directory, { recursive: true, force: true }),
  };
}

/** Puts the modules of a package into `directory`, without their types. */
function strip(member: string, directory: string): void {
  const sources = join(PACKAGES, member, 'src');
  const names = readdirSync(sources, { recursive: true, encoding: 'utf8' });
  for (const name of names.filter((file) => file.endsWith('.ts'))) {
    const { outputText } = ts.transpileModule(readFileSync(join(sources, name), 'utf8'), {
      compilerOptions: {
        target: ts.ScriptTarget.ES2023,
        module: ts.ModuleKind.ESNext,
        verbatimModuleSyntax: true,
        rewriteRelativeImportExtensions: true,
      },
    });
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name.replace(/\.ts$/, '.js')), outputText);
  }
}
