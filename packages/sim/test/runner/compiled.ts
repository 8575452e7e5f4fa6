/**
 * Compiles the simulator and its ports to JavaScript in a temporary folder, for workers and child
 * processes. It only strips types and needs no bundler.
 */
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { transformSync } from 'esbuild';

const PACKAGES = fileURLToPath(new URL('../../../', import.meta.url));
const MEMBERS = ['internal', 'clock', 'transport', 'storage', 'sim'];

interface Source {
  readonly '@ds/source'?: string;
}

export interface Compiled {
  readonly folder: string;
  /** Adds a file, compiled when it is TypeScript, and returns its path. */
  add(name: string, text: string): string;
  dispose(): void;
}

export function compile(): Compiled {
  const folder = mkdtempSync(join(tmpdir(), 'ds-sim-compiled-'));
  for (const member of MEMBERS) {
    const home = join(folder, 'node_modules/@ds', member);
    const manifest = JSON.parse(readFileSync(join(PACKAGES, member, 'package.json'), 'utf8'));
    const exports = Object.entries(manifest.exports as Record<string, string | Source>)
      .map(([name, target]) => [name, typeof target === 'string' ? target : target['@ds/source']])
      .flatMap(([name, source]) =>
        source?.startsWith('./src/') ? [[name, asJavaScript(source)]] : [],
      );
    const sources = join(PACKAGES, member, 'src');
    for (const file of readdirSync(sources, { recursive: true, encoding: 'utf8' })) {
      if (file.endsWith('.ts')) {
        write(join(home, 'src', asJavaScript(file)), stripped(join(sources, file)));
      }
    }
    const published = {
      name: `@ds/${member}`,
      type: 'module',
      exports: Object.fromEntries(exports),
    };
    write(join(home, 'package.json'), JSON.stringify(published));
  }
  const msgpackr = realpathSync(join(PACKAGES, 'storage/node_modules/msgpackr'));
  symlinkSync(msgpackr, join(folder, 'node_modules/msgpackr'), 'junction');
  write(join(folder, 'package.json'), '{ "type": "module" }');
  return {
    folder,
    add: (name, text) => {
      const file = join(folder, asJavaScript(name));
      write(file, name.endsWith('.ts') ? transpile(text) : text);
      return file;
    },
    dispose: () => rmSync(folder, { recursive: true, force: true }),
  };
}

/** Adds a whole folder of sources, such as the scenarios of the tests. */
export function addSources(compiled: Compiled, sources: string): void {
  for (const file of readdirSync(sources).filter((name) => name.endsWith('.ts'))) {
    if (!file.endsWith('.test.ts')) compiled.add(file, readFileSync(join(sources, file), 'utf8'));
  }
}

function write(file: string, text: string): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}

function asJavaScript(name: string): string {
  return name.replace(/\.ts$/, '.js');
}

function stripped(file: string): string {
  return transpile(readFileSync(file, 'utf8'));
}

function transpile(text: string): string {
  const tsconfigRaw = { compilerOptions: { verbatimModuleSyntax: true } };
  const { code } = transformSync(text, { loader: 'ts', target: 'es2023', tsconfigRaw });
  return code.replace(/((?:from |import[ (])"\.[^"]*)\.ts"/g, '$1.js"');
}
