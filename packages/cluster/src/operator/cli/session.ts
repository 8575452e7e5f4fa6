/** What the remote commands share: the global options, the client, output and confirmation. */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { decodeTextFile } from '@ds/internal';
import { integerFrom, onInterrupt, whyNoSecretFile, writeOut } from '@ds/internal/command';
import { printableJson } from '@ds/internal/terminal';
import type { Command } from 'commander';
import { AdminClient } from './admin-client.ts';
import { CommandError, invalid } from './exit-codes.ts';
import { confirm } from './terminal.ts';

interface GlobalOptions {
  readonly endpoints: string;
  readonly tokenFile?: string;
  readonly ca?: string;
  readonly timeout: number;
  readonly stallTimeout: number;
  readonly json?: true;
  readonly yes?: true;
}

export class Session {
  /** The cause of its reason is the name of the signal. */
  readonly signal: AbortSignal;
  /** What an interruption leaves behind. */
  aftermath = 'a move that has begun continues';
  readonly isJson: boolean;
  readonly #options: GlobalOptions;
  #client: AdminClient | undefined;

  constructor(command: Command) {
    this.#options = command.optsWithGlobals();
    this.isJson = this.#options.json === true;
    const interrupted = new AbortController();
    onInterrupt((name) => {
      const message = `interrupted; ${this.aftermath}`;
      interrupted.abort(new CommandError('INTERRUPTED', message, { cause: name }));
    });
    this.signal = interrupted.signal;
  }

  get client(): AdminClient {
    const { endpoints, tokenFile, ca, timeout, stallTimeout } = this.#options;
    if (this.#client) return this.#client;
    const text = tokenFile
      ? readSecrets('--token-file', tokenFile)
      : process.env.DS_CLUSTER_ADMIN_TOKEN;
    const [token] = secretsOf(text ?? '');
    if (token === undefined || !/^[!-~]+$/.test(token)) {
      throw invalid("pass the members' adminToken in DS_CLUSTER_ADMIN_TOKEN, or with --token-file");
    }
    this.#client = new AdminClient({
      endpoints: endpoints.split(',').map((endpoint) => endpoint.trim()),
      ca: ca === undefined ? undefined : readAuthorities(ca),
      token,
      timeoutMs: timeout,
      stallTimeoutMs: stallTimeout,
      signal: this.signal,
    });
    return this.#client;
  }

  get hasOneEndpoint(): boolean {
    return !this.#options.endpoints.includes(',');
  }

  /** Prints `document` with `--json`, and otherwise `text`. */
  print(document: unknown, text: string | Uint8Array): Promise<void> {
    return writeOut(this.isJson ? `${printableJson(document)}\n` : text);
  }

  async confirm(consequence: string, answer?: string): Promise<void> {
    if (!this.#options.yes) await confirm(consequence, answer);
  }
}

/** Adapts a command's action to take a session before its arguments and options. */
export function action<Arguments extends unknown[]>(
  run: (session: Session, ...given: Arguments) => Promise<void>,
): (this: Command, ...given: Arguments) => Promise<void> {
  return function (...given) {
    return run(new Session(this), ...given);
  };
}

export function readText(what: string, path: string): string {
  try {
    return decodeTextFile(readFileSync(path));
  } catch (cause) {
    throw invalid(`cannot read ${what}: ${(cause as Error).message}`, cause);
  }
}

/** Like `readText`. Its error omits a path that may be the secret itself, given by mistake. */
export function readSecrets(what: string, path: string): string {
  const problem = whyNoSecretFile(path);
  if (problem !== undefined) throw invalid(`cannot read ${what}: ${problem}`);
  return readText(what, path);
}

/** node:tls ignores a CA that it cannot read, and then rejects every member. */
function readAuthorities(path: string): string {
  const pem = readText('--ca', path);
  try {
    // Parses the first certificate, and skips other blocks.
    new X509Certificate(pem);
    return pem;
  } catch (cause) {
    throw invalid(`--ca: '${path}' holds no PEM certificate; pass the CA's, not its key`, cause);
  }
}

/** One secret per line, or several during a rotation. */
export function secretsOf(text: string): string[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean);
}

export function replicaCount(text: string): number | 'all' {
  return text === 'all' ? text : integerFrom(1)(text);
}
