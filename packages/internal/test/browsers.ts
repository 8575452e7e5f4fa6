/**
 * Runs a program in a stock Chromium or Firefox. Playwright cannot drive a stock Firefox, so the
 * page is served on loopback, runs by itself, and posts its reports to the server.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import type { Readable, Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { build } from 'esbuild';

export const PROGRAMS = { chromium: '/usr/bin/chromium', firefox: '/usr/bin/firefox-esr' };

export type BrowserName = keyof typeof PROGRAMS;
export const BROWSERS: readonly BrowserName[] = Object.keys(PROGRAMS) as BrowserName[];

/** In CI a missing browser is a failure, and elsewhere a reason to skip. */
export function lacksBrowser(name: BrowserName): boolean {
  return process.env.CI !== 'true' && !existsSync(PROGRAMS[name]);
}

const CHROMIUM_FLAGS = [
  ...['--headless', '--no-sandbox', '--no-zygote', '--disable-gpu', '--no-first-run'],
  ...['--disable-popup-blocking', '--disable-extensions', '--disable-breakpad'],
  ...['--disable-background-networking', '--disable-component-update', '--disable-sync'],
  // Fewer processes, which halves the cost of a start. Pages keep processes of their own.
  ...['--in-process-gpu', '--enable-features=NetworkServiceInProcess2'],
  '--disable-features=SpareRendererForSitePerProcess,WebUIOmniboxPopup,WebUIOmniboxAimPopup,InitialWebUI,WebUIReloadButton,PreloadTopChromeWebUI',
  '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
];

export const FIREFOX_PREFERENCES = {
  // No name is resolved, and the services that would try are off.
  'network.dns.disabled': true,
  'network.trr.mode': 5,
  'network.captive-portal-service.enabled': false,
  'network.connectivity-service.enabled': false,
  'app.normandy.enabled': false,
  'app.update.enabled': false,
  'browser.newtabpage.enabled': false,
  'browser.newtab.preload': false,
  'browser.region.network.url': '',
  'browser.safebrowsing.malware.enabled': false,
  'browser.safebrowsing.phishing.enabled': false,
  'datareporting.policy.dataSubmissionEnabled': false,
  'datareporting.healthreport.uploadEnabled': false,
  'dom.push.connection.enabled': false,
  'extensions.update.enabled': false,
  'media.gmp-manager.updateEnabled': false,
  // The page opens further tabs, which must run as fast as the visible one.
  'dom.disable_open_during_load': false,
  'dom.min_background_timeout_value': 4,
  'dom.timeout.enable_budget_timer_throttling': false,
  'browser.aboutwelcome.enabled': false,
  'browser.preonboarding.enabled': false,
  'browser.startup.homepage_override.mstone': 'ignore',
  'browser.sessionstore.resume_from_crash': false,
  'dom.ipc.processPrelaunch.enabled': false,
};

/** Defines `report(value)` and `fail(error)` in every page and worker. */
const PRELUDE = `
globalThis.report = (value) => fetch('/report', { method: 'POST', body: JSON.stringify({ value }) });
globalThis.fail = (error) => fetch('/report', { method: 'POST', body: JSON.stringify({ failure: error + '\\n' + error?.stack }) });
addEventListener('error', (event) => fail(event.error ?? event.message));
addEventListener('unhandledrejection', (event) => fail(event.reason));
`;

/** Makes one call at a time. Each message on the pipes is JSON text, followed by a zero byte. */
function debuggerOf(browser: ChildProcess) {
  const [input, output] = [browser.stdio[3] as Writable, browser.stdio[4] as Readable];
  const replies = new EventEmitter();
  let [buffered, lastId] = ['', 0];
  output.setEncoding('utf8').on('data', (chunk: string) => {
    const messages = (buffered + chunk).split('\0');
    buffered = messages.pop()!;
    for (const message of messages.map((each) => JSON.parse(each)))
      replies.emit(`${message.id}`, message);
  });
  // Killing the browser resets the pipes.
  for (const pipe of [input, output])
    pipe.on('error', (error) => replies.emit(`${lastId}`, { error }));
  return async (
    method: string,
    params: object,
    sessionId?: string,
  ): Promise<Record<string, string>> => {
    const id = ++lastId;
    input.write(`${JSON.stringify({ id, method, params, sessionId })}\0`);
    const [{ result, error }] = await once(replies, `${id}`);
    if (error) throw new Error(`${method} failed: ${error.message}`);
    return result;
  };
}

/** Returns '' for a descriptor that has just been closed. */
function linkOf(path: string): string {
  try {
    return readlinkSync(path);
  } catch {
    return '';
  }
}

/** A server and a browser profile. Both outlast the browser, so its storage does too. */
export class BrowserRun {
  readonly #name: BrowserName;
  readonly #profile = mkdtempSync(join(tmpdir(), 'ds-browser-'));
  readonly #files: Map<string, Uint8Array>;
  readonly #server = createServer((request, response) => void this.#answer(request, response));
  readonly #reports: { value?: unknown; failure?: string }[] = [];
  #wake = (): void => {};
  #browser: ChildProcess | undefined;

  private constructor(name: BrowserName, files: Map<string, Uint8Array>) {
    this.#name = name;
    this.#files = files;
  }

  /**
   * Bundles `entries` from source. `/NAME.js` is then an entry's module, and `/NAME` a page that
   * runs it. `assets` are served as they are. A request for `/clear-site-data` clears the storage.
   */
  static async serve(
    name: BrowserName,
    entries: Record<string, string>,
    assets: Record<string, Uint8Array> = {},
  ): Promise<BrowserRun> {
    const { outputFiles } = await build({
      entryPoints: entries,
      bundle: true,
      write: false,
      outdir: 'out',
      format: 'esm',
      target: 'es2023',
      conditions: ['@ds/source'],
      banner: { js: PRELUDE },
    });
    const files = new Map(Object.entries(assets));
    for (const { path, contents } of outputFiles) files.set(basename(path), contents);
    const run = new BrowserRun(name, files);
    await once(run.#server.listen(0, '127.0.0.1'), 'listening');
    return run;
  }

  /** Starts the browser on `path`, such as `/main?round=1`. Only Firefox takes several. */
  launch(
    path: string | readonly string[],
    firefoxPreferences: object = {},
    isDebugged = false,
  ): void {
    const urls = [path].flat().map((each) => this.#origin() + each);
    const profile = this.#profile;
    const preferences = Object.entries({ ...FIREFOX_PREFERENCES, ...firefoxPreferences }).map(
      ([key, value]) => `user_pref("${key}", ${JSON.stringify(value)});\n`,
    );
    if (this.#name === 'firefox') writeFileSync(join(profile, 'user.js'), preferences.join(''));
    const flags =
      this.#name === 'firefox'
        ? ['--headless', '--no-remote', '--profile', profile]
        : [
            ...CHROMIUM_FLAGS,
            `--user-data-dir=${profile}`,
            ...(isDebugged ? ['--remote-debugging-pipe'] : []),
          ];
    // In a process group of its own, so that `kill` ends all of its processes together.
    const browser = spawn(PROGRAMS[this.#name], [...flags, ...urls], {
      detached: true,
      // Chromium's debugging protocol uses the descriptors 3 and 4.
      stdio: isDebugged ? ['ignore', 'ignore', 'ignore', 'pipe', 'pipe'] : 'ignore',
      env: { ...process.env, HOME: profile, MOZ_CRASHREPORTER_DISABLE: '1' },
    });
    this.#browser = browser;
    const ended = (cause: unknown): void => {
      if (this.#browser !== browser) return;
      this.#browser = undefined;
      this.#reports.push({ failure: `${this.#name} ended: ${cause}` });
      this.#wake();
    };
    browser.on('error', ended).on('exit', (code, signal) => ended(code ?? signal));
  }

  /** Like {@link launch} on a new profile, and limits the storage of the page's origin. */
  async launchWithQuota(path: string, quotaSize: number): Promise<void> {
    if (this.#name === 'firefox') {
      this.launch(path, { 'dom.quotaManager.temporaryStorage.fixedLimit': quotaSize / 1_024 });
      return;
    }
    // Chromium offers this only through its debugging protocol. Playwright can hang when it attaches
    // to a browser that is loading its first page.
    this.launch('/blank', {}, true);
    const call = debuggerOf(this.#browser!);
    const { targetId } = await call('Target.createTarget', { url: 'about:blank' });
    const { sessionId } = await call('Target.attachToTarget', { targetId, flatten: true });
    await call('Storage.overrideQuotaForOrigin', { origin: this.#origin(), quotaSize }, sessionId);
    await call('Page.navigate', { url: this.#origin() + path }, sessionId);
  }

  /** Resolves with the next report, and rejects if a page or worker has failed. */
  async next<T>(): Promise<T> {
    while (this.#reports.length === 0) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    const { value, failure } = this.#reports.shift()!;
    if (failure !== undefined) throw new Error(failure);
    return value as T;
  }

  /** Kills the process of the tab that has files of the origin private file system open. Linux only. */
  async crashTabWithOpenFiles(): Promise<void> {
    let tabs = this.#tabsWithOpenFiles();
    // A tab that has just been closed may still have some open.
    for (; tabs.length !== 1; tabs = this.#tabsWithOpenFiles()) await sleep(100);
    process.kill(Number(tabs[0]), 'SIGKILL');
  }

  #tabsWithOpenFiles(): string[] {
    const isStored = (path: string): boolean =>
      path.startsWith(this.#profile) && /\/(File System|FileSystem|fs)\//.test(path);
    return readdirSync('/proc').filter((pid) => {
      try {
        const group = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)!.split(' ')[2];
        if (Number(group) !== this.#browser?.pid) return false;
        const command = readFileSync(`/proc/${pid}/cmdline`, 'utf8');
        if (!/--type=renderer|-contentproc/.test(command)) return false;
        return readdirSync(`/proc/${pid}/fd`).some((fd) =>
          isStored(linkOf(`/proc/${pid}/fd/${fd}`)),
        );
      } catch {
        // It is no process, or one that has just ended.
        return false;
      }
    });
  }

  /** Kills every process of the browser with SIGKILL, and rejects if a page had failed. */
  async kill(): Promise<void> {
    const browser = this.#browser;
    this.#browser = undefined;
    if (browser?.pid !== undefined) {
      process.kill(-browser.pid, 'SIGKILL');
      await once(browser, 'exit');
    }
    this.#server.closeAllConnections();
    while (this.#reports.length > 0) await this.next();
  }

  async close(): Promise<void> {
    this.#reports.length = 0;
    try {
      await this.kill();
    } finally {
      this.#server.close();
      rmSync(this.#profile, { recursive: true, force: true, maxRetries: 10 });
    }
  }

  #origin(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const name = new URL(request.url!, 'http://127.0.0.1').pathname.slice(1);
    if (name === 'report') {
      // A browser that is killed cuts its request short.
      const body = await text(request).catch(() => undefined);
      if (body !== undefined) this.#reports.push(JSON.parse(body));
      this.#wake();
      response.end();
    } else if (name === 'clear-site-data') {
      response.writeHead(200, { 'clear-site-data': '"storage"' }).end();
    } else if (this.#files.has(name)) {
      const type = name.endsWith('.wasm') ? 'application/wasm' : 'text/javascript';
      response.writeHead(200, { 'content-type': type }).end(this.#files.get(name));
    } else if (this.#files.has(`${name}.js`)) {
      response.writeHead(200, { 'content-type': 'text/html; charset=utf-8' });
      response.end(`<!doctype html><script type="module" src="/${name}.js"></script>`);
    } else {
      response.writeHead(404).end();
    }
  }
}
