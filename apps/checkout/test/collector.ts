/** A private OTLP/HTTP collector, which accepts the JSON encoding and keeps what it receives. */
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';

type KeyValues = readonly { key: string; value: Record<string, unknown> }[];

interface OtlpSpan {
  readonly name: string;
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
  readonly startTimeUnixNano: string;
  readonly attributes: KeyValues;
}

interface OtlpTraces {
  readonly resourceSpans: readonly {
    resource: { attributes: KeyValues };
    scopeSpans: readonly { spans: readonly OtlpSpan[] }[];
  }[];
}

export interface Span extends Omit<OtlpSpan, 'attributes'> {
  /** The attributes of the span and of its process. */
  readonly attributes: Readonly<Record<string, unknown>>;
}

export interface Collector {
  readonly url: string;
  readonly spans: readonly Span[];
  /** Every request body, of both traces and metrics. */
  readonly bodies: readonly string[];
}

/** Serves on a free loopback port until the test has finished, and resolves with the URL. */
export async function listen(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

export async function startCollector(): Promise<Collector> {
  const spans: Span[] = [];
  const bodies: string[] = [];
  const url = await listen((request, response) => {
    const accept = (body: string): void => {
      bodies.push(body);
      if (request.url === '/v1/traces') spans.push(...spansOf(JSON.parse(body)));
      response.end('{}');
    };
    // A killed process can leave a request incomplete.
    text(request).then(accept, () => response.destroy());
  });
  return { url, spans, bodies };
}

function spansOf({ resourceSpans }: OtlpTraces): Span[] {
  return resourceSpans.flatMap(({ resource, scopeSpans }) =>
    scopeSpans
      .flatMap(({ spans }) => spans)
      .map((span) => {
        const all = [...resource.attributes, ...span.attributes];
        const entries = all.map(({ key, value }) => [key, Object.values(value)[0]]);
        return { ...span, attributes: Object.fromEntries(entries) };
      }),
  );
}
