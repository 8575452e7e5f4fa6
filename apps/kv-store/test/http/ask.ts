/** Sends one raw HTTP request, so that tests see the exact wire behaviour. */
import { type IncomingHttpHeaders, request } from 'node:http';

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
  readonly text: string;
  /** @throws when the body is not JSON. */
  json(): Readonly<Record<string, unknown>>;
}

export function ask(
  url: string,
  method: string,
  path: string,
  { headers = {}, body }: { headers?: Record<string, string>; body?: string | Uint8Array } = {},
): Promise<Answer> {
  const { hostname, port } = new URL(url);
  return new Promise((resolve, reject) => {
    // `fetch` would normalize the path.
    const outgoing = request({ hostname, port, method, path, headers }, (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('error', reject);
      response.on('end', () => {
        const whole = Buffer.concat(chunks);
        const text = whole.toString();
        resolve({
          status: response.statusCode ?? 0,
          headers: response.headers,
          body: whole,
          text,
          json: () => JSON.parse(text),
        });
      });
    });
    outgoing.on('error', reject);
    outgoing.end(body);
  });
}

/** Whether a status means that the node could not reach a leader in time. */
export function isUnavailable(status: number | undefined): boolean {
  return status === 503 || status === 504;
}

/** Repeats an idempotent request that an election or a pause of the machine has interrupted. */
export async function askUntilServed(...request: Parameters<typeof ask>): Promise<Answer> {
  for (let attempt = 1; ; attempt += 1) {
    const answer = await ask(...request);
    if (!isUnavailable(answer.status)) return answer;
    if (attempt === 50) throw new Error(`not served in ${attempt} attempts: ${answer.text}`);
  }
}
