/**
 * The broker of a cluster, reached through a member's HTTP port. Each method that the commands use is
 * sent as the operation `broker` of the member's administration protocol, and runs there.
 */
import { readFileSync } from 'node:fs';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { createInterface } from 'node:readline';
import { decodeTextFile, Semaphore } from '@ds/internal';
import type { Broker, TopicInfo } from '../index.ts';

type Subject = { readonly queue?: string; readonly topic?: string };

const BROKER_METHODS = ['queues', 'topics', 'streamJobs', 'deleteQueue'];
const TOPIC_METHODS = ['offsets', 'groups', 'resetGroup'];
const QUEUE_METHODS = [
  ...['counts', 'list', 'deadLetters', 'schedules'],
  ...['retry', 'cancel', 'promote', 'pause', 'resume'],
];
/** A member that works on a call sends a blank line every two seconds. */
const SILENCE_MS = 10_000;
/** Without a quorum, the member waits for one. */
const CALL_TIMEOUT_MS = 30_000;
const CONCURRENT_CALLS = 32;

export function isMemberUrl(place: string): boolean {
  return /^https?:[/][/]/i.test(place);
}

/** Has only the methods that the commands other than `ui` call. */
export function clusterBroker(place: string): Broker<never> {
  const url = URL.canParse(place) ? new URL(place) : undefined;
  // The text may hold a password.
  if (url === undefined) throw new Error("JOURNAL is no valid URL of a member's HTTP port");
  const member = new Member(url.origin + url.pathname.replace(/[/]+$/, ''), adminToken());
  const methodsOf = (subject: Subject, names: readonly string[]): object =>
    Object.fromEntries(
      names.map((method) => [method, (...args: unknown[]) => member.call(subject, method, args)]),
    );
  return {
    ...methodsOf({}, BROKER_METHODS),
    queue: async (queue: string) => methodsOf({ queue }, QUEUE_METHODS),
    topic: async (topic: string) => ({
      ...((await member.call({}, 'topics', [])) as TopicInfo[]).find(({ name }) => name === topic),
      ...methodsOf({ topic }, TOPIC_METHODS),
      read: (...args: unknown[]) => member.stream({ topic }, 'read', args),
    }),
  } as unknown as Broker<never>;
}

/** From the same variables as `ds-cluster`. A file has one token per line. */
function adminToken(): string {
  const { DS_CLUSTER_ADMIN_TOKEN: given = '', DS_CLUSTER_ADMIN_TOKEN_FILE: file } = process.env;
  const [token] = /[!-~]+/.exec(file ? readSetting('DS_CLUSTER_ADMIN_TOKEN_FILE') : given) ?? [];
  if (token !== undefined) return token;
  throw new Error(
    "a cluster requires its members' adminToken in DS_CLUSTER_ADMIN_TOKEN, or in the file DS_CLUSTER_ADMIN_TOKEN_FILE",
  );
}

/** The error omits the path, which may be the secret itself, given by mistake. */
function readSetting(variable: string): string {
  try {
    return decodeTextFile(readFileSync(process.env[variable]!));
  } catch (error) {
    const { code, message } = error as Error & { code?: string };
    throw new Error(`cannot read the file in ${variable}: ${code ?? message}`);
  }
}

class Member {
  readonly #endpoint: string;
  readonly #token: string;
  readonly #calls = new Semaphore(CONCURRENT_CALLS);

  constructor(endpoint: string, token: string) {
    this.#endpoint = endpoint;
    this.#token = token;
  }

  call(subject: Subject, method: string, args: readonly unknown[]): Promise<unknown> {
    return this.#calls.run(() => this.#call(subject, method, args), undefined);
  }

  async #call(subject: Subject, method: string, args: readonly unknown[]): Promise<unknown> {
    const signal = AbortSignal.timeout(CALL_TIMEOUT_MS);
    try {
      return (await this.stream(subject, method, args, signal).next()).value;
    } catch (error) {
      if (!signal.aborted) throw error;
      const remedy = "a change may still take effect. See 'ds-cluster status'";
      throw new Error(`${this.#endpoint} had no result within ${CALL_TIMEOUT_MS} ms; ${remedy}`);
    }
  }

  /** Yields the items of the response, and returns its result. */
  async *stream(
    subject: Subject,
    method: string,
    args: readonly unknown[],
    signal?: AbortSignal,
  ): AsyncGenerator<unknown, unknown> {
    const response = await this.#post(JSON.stringify({ ...subject, method, args }), signal);
    try {
      if (response.headers['content-type'] !== 'application/x-ndjson') {
        const status = `${this.#endpoint} answered with status ${response.statusCode}`;
        throw new Error(`${status}; pass the HTTP port of a member that has started`);
      }
      for await (const text of createInterface({ input: response })) {
        if (text === '') continue;
        const line = JSON.parse(text);
        if ('error' in line) throw new Error(line.error.message);
        if ('result' in line) return line.result;
        yield line.item;
      }
      throw new Error(`the response of ${this.#endpoint} ended early`);
    } finally {
      response.destroy();
    }
  }

  #post(body: string, signal: AbortSignal | undefined): Promise<IncomingMessage> {
    const url = new URL(`${this.#endpoint}/admin/v1/broker`);
    const send = url.protocol === 'https:' ? httpsRequest : httpRequest;
    const options = {
      method: 'POST',
      headers: { authorization: `Bearer ${this.#token}` },
      agent: false,
      timeout: SILENCE_MS,
      ...(signal && { signal }),
      ...(process.env.DS_CLUSTER_TLS_CA && { ca: readSetting('DS_CLUSTER_TLS_CA') }),
    };
    return new Promise((resolve, reject) => {
      const request = send(url, options, resolve);
      request.on('socket', (socket) =>
        socket.on('timeout', () => {
          // A slow consumer of the output is not the member's silence.
          if (socket.isPaused()) socket.setTimeout(SILENCE_MS);
          else request.destroy(new Error(`silent for ${SILENCE_MS} ms`));
        }),
      );
      request.on('error', (cause: NodeJS.ErrnoException) =>
        reject(new Error(`cannot reach ${this.#endpoint}: ${cause.message || cause.code}`)),
      );
      request.end(body);
    });
  }
}
