/** The dashboard's options, and its request handler. */
import {
  arrayOf,
  checkOptions,
  type Fields,
  messageOf,
  narrowing,
  object,
  required,
  validator,
} from '@ds/internal';
import { type Answer, isLoopback, listenerOf, secret } from '@ds/internal/operator-pages';
import type { Broker } from '../broker.ts';
import { DashboardCalls } from './calls.ts';
import { PAGE } from './page.ts';

/** The options of {@link dashboard}. */
export interface DashboardOptions<Tx = never> {
  /** The broker to show. The dashboard builds the index of every queue that it shows. */
  readonly broker: Broker<Tx>;
  /**
   * A bearer token of at least 16 ASCII characters. Its holder can read and cancel any job. Without
   * a token, the dashboard serves only requests from this machine (loopback).
   */
  readonly token?: string;
  /** The names under which it is served besides loopback, without ports. Requires `token`. */
  readonly hosts?: readonly string[] | undefined;
}

/** The required subset of a `node:http` or Express request. */
export interface DashboardRequest extends AsyncIterable<Uint8Array> {
  /** The HTTP method. */
  readonly method?: string | undefined;
  /** The headers, by lower-case name. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  /** Gives the client's address, which must be loopback unless a token is set. */
  readonly socket: { readonly remoteAddress?: string | undefined };
  /** Set if a body parser has already read the request. */
  readonly body?: unknown;
}

/** The required subset of a `node:http` or Express response. */
export interface DashboardResponse {
  /** Sets the status and the headers. */
  writeHead(status: number, headers: Record<string, string>): unknown;
  /** Sends the body and ends the response. */
  end(body: string): unknown;
}

const FIELDS: Fields<DashboardOptions> = {
  broker: required(object<Broker<never>>('a Broker', 'queue', 'sibling')),
  token: narrowing(secret),
  hosts: arrayOf(
    validator<string>(
      "a host name without a port, such as 'ops.example.com'",
      (host) => typeof host === 'string' && /^([\w.-]+|\[[\da-f:.]+\])$/i.test(host),
    ),
  ),
};

/**
 * Returns a request handler for `node:http` or Express that serves the dashboard under any path.
 *
 * @example
 * ```ts
 * createServer(dashboard({ broker })).listen(7400, '127.0.0.1');
 * ```
 */
export function dashboard<Tx>(
  options: DashboardOptions<Tx>,
): (request: DashboardRequest, response: DashboardResponse) => void {
  const given = checkOptions('dashboard', options as unknown as DashboardOptions, FIELDS);
  const { broker, token } = given;
  const hosts = (given.hosts ?? []).map((host) => host.toLowerCase());
  if (token === undefined && !hosts.every(isLoopback)) {
    throw new TypeError('dashboard: hosts other than loopback require a token');
  }
  const calls = new DashboardCalls(broker);
  return listenerOf({
    page: PAGE,
    token,
    hosts,
    authenticatesFirst: true,
    answerType: 'application/json; charset=utf-8',
    answer: (text) => answer(calls, text),
  });
}

async function answer(calls: DashboardCalls, text: string): Promise<Answer> {
  try {
    return [200, await calls.answer(JSON.parse(text))];
  } catch (error) {
    const isInvalid = [TypeError, RangeError, SyntaxError].some((type) => error instanceof type);
    return [isInvalid ? 400 : 503, { error: messageOf(error) }];
  }
}
