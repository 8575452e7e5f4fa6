/** One client interface for HTTP/1.1 and HTTP/2, so that a test can run over both. */
import type { OutgoingHttpHeaders } from 'node:http';
import { connect } from 'node:http2';
import { Agent, request } from 'node:https';
import type { Readable, Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';
import type { Settings, TlsSettings } from '../../src/index.ts';
import { CERTIFICATE, CERTIFICATE_KEY, OTHER_CERTIFICATE } from './certificate.ts';
import { files, linesOf } from './fixtures.ts';

export const PROTOCOLS = ['HTTP/1.1', 'HTTP/2'] as const;
export type Protocol = (typeof PROTOCOLS)[number];

export function tlsGateways(more: Partial<TlsSettings> = {}): Settings['gateways'] {
  const write = files();
  const tls = { certFile: write('cert', CERTIFICATE), keyFile: write('key', CERTIFICATE_KEY) };
  return { g: { listen: '127.0.0.1:0', tls: { ...tls, ...more } } };
}

export interface Question {
  readonly method?: string;
  readonly path?: string;
  /** `host` is sent as `:authority` over HTTP/2. */
  readonly headers?: OutgoingHttpHeaders;
}

export interface Answer<Body> {
  readonly status: number;
  /** `name: value`, with the name in lower case. */
  readonly lines: readonly string[];
  readonly body: Body;
}

export interface Begun {
  readonly upload: Writable;
  readonly answer: Promise<Answer<Readable>>;
}

export interface Caller {
  /** The caller must end `upload`. */
  begin(question?: Question): Begun;
  ask(question?: Question, body?: string | Buffer): Promise<Answer<string>>;
}

/** Like a browser, it has six connections for HTTP/1.1, and one for HTTP/2. */
export function callerOf(protocol: Protocol, url: string, servername = 'localhost'): Caller {
  const tls = { ca: [CERTIFICATE, OTHER_CERTIFICATE], servername };
  const begin = protocol === 'HTTP/2' ? overHttp2(url, tls) : overHttp1(url, tls);
  return {
    begin,
    async ask(question, body) {
      const { upload, answer } = begin(question);
      upload.end(body);
      const head = await answer;
      return { ...head, body: await text(head.body) };
    },
  };
}

function overHttp1(url: string, tls: object): Caller['begin'] {
  const agent = new Agent({ ...tls, keepAlive: true, maxSockets: 6 });
  onTestFinished(() => agent.destroy());
  return (question = {}) => {
    const upload = request(url, { ...question, agent });
    const answer = new Promise<Answer<Readable>>((resolve, reject) => {
      upload.on('error', reject).once('response', (body) => {
        resolve({ status: body.statusCode!, lines: linesOf(body.rawHeaders), body });
      });
    });
    return { upload, answer };
  };
}

function overHttp2(url: string, tls: object): Caller['begin'] {
  const options = { maxSendHeaderBlockLength: 2 ** 24, maxSessionMemory: 1_000 };
  // Each stream reports the error of its session.
  const session = connect(url, { ...tls, ...options }).on('error', () => {});
  onTestFinished(() => session.destroy());
  return ({ method = 'GET', path = '/', headers: { host, ...headers } = {} } = {}) => {
    const pseudo = { ':method': method, ':path': path, ...(host && { ':authority': host }) };
    const stream = session.request({ ...pseudo, ...headers });
    const answer = new Promise<Answer<Readable>>((resolve, reject) => {
      stream.on('error', reject).once('close', () => reject(new Error('the stream was closed')));
      stream.once('response', (head, _flags, raw?: string[]) => {
        resolve({ status: head[':status']!, lines: linesOf(raw!).slice(1), body: stream });
      });
    });
    return { upload: stream, answer };
  };
}
