/** A page and an interface for whoever looks after sagas. */
import {
  checkOptions,
  type Fields,
  object,
  required,
  type Validator,
  validator,
} from '@ds/internal';
import type { Sagas } from '../driver/sagas.ts';
import { type Answer, answerTo } from './calls.ts';
import { PAGE } from './page.ts';

export interface OperatorOptions {
  readonly sagas: Pick<Sagas, keyof Sagas>;
  /** A secret of at least 16 ASCII characters: whoever has it can undo any saga. */
  readonly token: string;
}

/** The parts of a request of `node:http`, and of what is built on it. */
export interface IncomingRequest extends AsyncIterable<Uint8Array> {
  readonly method?: string | undefined;
  readonly headers: { readonly authorization?: string | undefined };
}

export interface OutgoingResponse {
  writeHead(status: number, headers: Record<string, string>): unknown;
  end(body: string): unknown;
}

const MAX_BODY_BYTES = 2 ** 20;

/** A header holds nothing else: with a line's end, as files have it, no token would be right. */
const secret: Validator<string> = validator(
  'a secret of at least 16 characters, all ASCII, without spaces or line ends around it',
  (value) => typeof value === 'string' && /^[!-~][ -~]{14,}[!-~]$/.test(value),
);
const FIELDS: Fields<OperatorOptions> = {
  sagas: required(object<OperatorOptions['sagas']>('what openSagas() gives', 'show', 'list')),
  token: required(secret),
};

const HEADERS = {
  'Cache-Control': 'no-store',
  // Nothing is loaded from elsewhere, and no other page can hold this one.
  'Content-Security-Policy':
    "default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; " +
    "connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; " +
    "frame-ancestors 'none'",
  'X-Content-Type-Options': 'nosniff',
};

/**
 * For `node:http` and Express, as in
 * `createServer(operatorPage({ sagas, token })).listen(7300, '127.0.0.1')`.
 */
export function operatorPage(
  options: OperatorOptions,
): (request: IncomingRequest, response: OutgoingResponse) => void {
  const answer = responder('operatorPage', options);
  return (request, response) => {
    const { method = 'GET', headers } = request;
    const body = (): Promise<string | undefined> => textOf(request);
    answer(method, headers.authorization, body).then(({ status, type, text }) => {
      response.writeHead(status, { ...HEADERS, 'Content-Type': type });
      response.end(text);
    });
  };
}

/** The same for handlers from a `Request` to a `Response`: Hono, Bun, Deno. */
export function operatorFetch(options: OperatorOptions): (request: Request) => Promise<Response> {
  const answer = responder('operatorFetch', options);
  return async (request) => {
    const { method, headers, body } = request;
    const read = async (): Promise<string | undefined> => (body ? textOf(chunksOf(body)) : '');
    const { status, type, text } = await answer(method, headers.get('authorization'), read);
    return new Response(text, { status, headers: { ...HEADERS, 'Content-Type': type } });
  };
}

interface Reply {
  readonly status: number;
  readonly type: string;
  readonly text: string;
}

function responder(who: string, options: OperatorOptions) {
  const { sagas, token } = checkOptions(who, options, FIELDS);
  const refuse = (status: number, error: string): Reply => json({ status, body: { error } });
  return async (
    method: string,
    authorization: string | null | undefined,
    body: () => Promise<string | undefined>,
  ): Promise<Reply> => {
    // The page itself holds nothing: it asks for the token, and then calls.
    if (method === 'GET') return { status: 200, type: 'text/html; charset=utf-8', text: PAGE };
    if (method !== 'POST') return refuse(405, 'GET the page, or POST a call');
    if (!isSame(authorization ?? '', `Bearer ${token}`)) return refuse(401, 'a wrong token');
    try {
      const text = await body();
      if (text === undefined) return refuse(413, `a call has at most ${MAX_BODY_BYTES} bytes`);
      return json(await answerTo(sagas, text));
    } catch {
      return refuse(400, 'the call broke off');
    }
  };
}

function json({ status, body }: Answer): Reply {
  return { status, type: 'application/json', text: JSON.stringify(body) };
}

/** Takes as long for a guess that is nearly right as for any other of its length. */
function isSame(guess: string, secret: string): boolean {
  let difference = guess.length ^ secret.length;
  for (let i = 0; i < secret.length; i += 1)
    difference |= guess.charCodeAt(i) ^ secret.charCodeAt(i);
  return difference === 0;
}

/** Undefined when it is too long. */
async function textOf(chunks: AsyncIterable<Uint8Array>): Promise<string | undefined> {
  const decoder = new TextDecoder('utf-8', { ignoreBOM: false });
  let text = '';
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    // The rest is read, too: a server that stops reading cannot answer.
    if (bytes <= MAX_BODY_BYTES) text += decoder.decode(chunk, { stream: true });
  }
  return bytes > MAX_BODY_BYTES ? undefined : text + decoder.decode();
}

async function* chunksOf(stream: ReadableStream<Uint8Array>): AsyncGenerator<Uint8Array> {
  const reader = stream.getReader();
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    yield value;
  }
}
