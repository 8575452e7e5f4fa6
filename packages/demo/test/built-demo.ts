/** Builds a demo from the current sources and runs it as a process. */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build as bundle } from 'esbuild';
import { build as buildPage } from 'vite';
import { afterAll, beforeAll, expect, type TestContext } from 'vitest';
// @boundaries-ignore how apps are built is decided once, at the root
import { threadPrograms } from '../../../scripts/build/app.ts';
// @boundaries-ignore how programs are built is decided once, at the root
import program from '../../../scripts/build/program.ts';
import { findChromium } from '../src/index.ts';

// @boundaries-ignore how tests start Chromium is decided once, at the root
export { CHROMIUM_ARGS } from '../../../scripts/testing/chromium.ts';

/**
 * The Chromium executable. Page tests skip themselves if it is undefined.
 * @throws if Chromium is missing and `CI=true`
 */
export function requireChromium(): string | undefined {
  const path = findChromium();
  if (path === undefined && process.env.CI === 'true') {
    throw new Error('Pages are tested in Chromium: install it, or set CHROMIUM_PATH.');
  }
  return path;
}

export interface BuildOptions {
  /** The app's folder. */
  readonly root: string;
  /** The sources of its programs by name, from that folder. One of them is `demo`. */
  readonly programs: Readonly<Record<string, string>>;
  /** Packages that are not bundled. */
  readonly external?: readonly string[];
}

/**
 * Builds the demo before the tests of the calling file. Returns a function that starts it, and
 * that stops it after the test, which fails if the demo leaves temporary files behind.
 */
export function demoRunner(
  options: BuildOptions,
): (context: TestContext, ...args: string[]) => RunningDemo {
  let built: BuiltDemo;
  beforeAll(async () => {
    built = await BuiltDemo.build(options);
  });
  afterAll(() => built?.remove());
  return ({ onTestFinished }, ...args) => {
    const demo = built.run(args);
    onTestFinished(async () => {
      demo.signal('SIGINT');
      await demo.exited;
      const leftovers = demo.leftovers();
      await demo.close();
      expect(leftovers).toEqual([]);
    });
    return demo;
  };
}

export class BuiltDemo {
  /** The programs as `NAME.js`, and the page in `web`. */
  readonly directory: string;

  private constructor(directory: string) {
    this.directory = directory;
  }

  /** Builds the programs and the page side by side, as the app's own build does. */
  static async build({ root, programs, external = [] }: BuildOptions): Promise<BuiltDemo> {
    // Inside the app, so that what is not bundled is found as it is from `dist`.
    const parent = join(root, 'node_modules', '.cache');
    mkdirSync(parent, { recursive: true });
    const directory = mkdtempSync(join(parent, 'demo-test-'));
    writeFileSync(join(directory, 'package.json'), '{ "type": "module" }');
    const sources = Object.entries(programs).map(([name, source]) => [name, join(root, source)]);
    const entries = { ...threadPrograms(root), ...Object.fromEntries(sources) };
    const options = program(entries, directory, [...external]);
    await bundle({ ...options, outExtension: { '.js': '.js' } });
    const outDir = join(directory, 'web');
    const web = join(root, 'web');
    if (existsSync(web)) await buildPage({ root: web, logLevel: 'error', build: { outDir } });
    return new BuiltDemo(directory);
  }

  run(args: readonly string[], env: NodeJS.ProcessEnv = {}): RunningDemo {
    return new RunningDemo(join(this.directory, 'demo.js'), args, env);
  }

  remove(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}

/** One run, with its own temporary directory to detect leaked files. */
export class RunningDemo {
  readonly exited: Promise<number | NodeJS.Signals>;
  readonly #process: ChildProcess;
  readonly #temporary = mkdtempSync(join(tmpdir(), 'demo-run-'));
  #output = '';
  #stdout = '';

  constructor(file: string, args: readonly string[], env: NodeJS.ProcessEnv) {
    this.#process = spawn(process.execPath, [file, ...args], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, TMPDIR: this.#temporary, NO_COLOR: '1', ...env },
    });
    for (const stream of [this.#process.stdout!, this.#process.stderr!]) {
      stream.setEncoding('utf8').on('data', (text: string) => {
        this.#output += text;
      });
    }
    this.#process.stdout!.on('data', (text: string) => {
      this.#stdout += text;
    });
    this.exited = new Promise((resolve) => {
      this.#process.once('close', (code, signal) => resolve(code ?? signal!));
    });
  }

  /** All that it has printed. */
  get output(): string {
    return this.#output;
  }

  /** The last line of stdout, for `--json`. In `output`, earlier lines of stderr may follow it. */
  result<Result>(): Result {
    return JSON.parse(this.#stdout.trim().split('\n').at(-1)!) as Result;
  }

  /** Files left in the temporary directory, excluding those of Node and Chromium. */
  leftovers(): string[] {
    return readdirSync(this.#temporary).filter((name) => name.startsWith('ds-'));
  }

  /** The page's address, once it is printed. */
  url(): Promise<string> {
    return this.until(() => /http:\/\/127\.0\.0\.1:\d+\//.exec(this.#output)?.[0]);
  }

  /** Polls until `ask` returns a value. Throws with the demo's output if it exits first. */
  async until<T>(ask: () => T | undefined | Promise<T | undefined>): Promise<T> {
    for (;;) {
      if (this.#process.exitCode !== null || this.#process.signalCode !== null) {
        throw new Error(`the demo ended:\n${this.#output}`);
      }
      const answer = await ask();
      if (answer !== undefined) return answer;
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  }

  signal(name: NodeJS.Signals): void {
    this.#process.kill(name);
  }

  /** Stops the demo gracefully if it is running, and removes its temporary directory. */
  async close(): Promise<number | NodeJS.Signals> {
    this.signal('SIGINT');
    const code = await this.exited;
    rmSync(this.#temporary, { recursive: true, force: true });
    return code;
  }
}
