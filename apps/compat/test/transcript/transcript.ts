/**
 * Records what a script can rely on in commands and HTTP exchanges: exit codes, statuses, headers,
 * error codes, data and the fields of JSON documents. Help and error wording is never recorded.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Programs, RunOptions } from './programs.ts';

/** Observations by step, such as `GET /kv/a`. */
export type Steps = Record<string, object>;

export interface CommandOptions extends RunOptions {
  /** How to record standard output: exactly, or as JSON lines. By default it is left out. */
  readonly stdout?: 'text' | 'json' | 'shape';
}

export interface RequestOptions {
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** Records the types of the body's fields instead of their values. */
  readonly shape?: boolean;
}

const TRANSPORT_HEADERS = /^(date|connection|keep-alive|transfer-encoding|content-length)$/;
/** Fields with prose, or with a value that differs between runs. */
const VARIABLE_FIELDS =
  /^(detail|why|version|currentVersion|session|lease|position|\w*[aA]tMs|recordedAt)$/;

export class Transcript {
  readonly steps: Steps = {};
  readonly programs: Programs;
  /** The values of the `$NAME` placeholders in steps, which differ between runs. */
  readonly variables: Record<string, string> = {};

  constructor(programs: Programs) {
    this.programs = programs;
  }

  write(file: string, content: string | object): void {
    const text = typeof content === 'string' ? content : JSON.stringify(content);
    writeFileSync(join(this.programs.directory, file), text, { mode: 0o600 });
  }

  async command(line: string, options: CommandOptions = {}): Promise<string> {
    const { exitCode, stdout } = await this.programs.run(this.expand(line), options);
    const lines = (): unknown[] =>
      stdout
        .trim()
        .split(/\n(?=[[{])/)
        .map(parse);
    const recorded = {
      text: () => stdout,
      json: () => lines().map(stable),
      shape: () => lines().map(shapeOf),
    };
    this.note(line, { exitCode, ...(options.stdout && { stdout: recorded[options.stdout]() }) });
    return stdout;
  }

  /** Sends `line`, such as `GET /kv/a`, to `$URL`. */
  async request(
    line: string,
    options: RequestOptions = {},
  ): Promise<{ etag: string; json: Record<string, unknown> }> {
    const [method, path] = this.expand(line).split(' ') as [string, string];
    const given = Object.entries(options.headers ?? {});
    const response = await fetch(this.variables.URL + path, {
      method,
      headers: given.map(([name, value]): [string, string] => [name, this.expand(value)]),
      body: options.body ?? null,
    });
    const headers: Record<string, string> = {};
    for (const [name, value] of response.headers) {
      if (TRANSPORT_HEADERS.test(name)) continue;
      headers[name] = name === 'x-request-id' ? '<id>' : value.replace(/^"\d+"$/, '"N"');
    }
    // A route may gain methods.
    const allow = headers.allow?.split(', ').map((allowed) => [allowed, true]);
    const type = headers['content-type'] ?? '';
    let body: unknown;
    let json = {};
    if (/[/+]json/.test(type) && method !== 'HEAD') {
      json = await response.json();
      body = options.shape ? shapeOf(json) : stable(json);
    } else if (type === 'application/octet-stream') body = await response.text();
    else if (type === 'text/event-stream') await response.body?.cancel();
    else await response.arrayBuffer();
    this.note([line, ...given.map((header) => header.join(': '))].join(' | '), {
      status: response.status,
      headers: { ...headers, ...(allow && { allow: Object.fromEntries(allow) }) },
      ...(body !== undefined && { body }),
    });
    return { etag: response.headers.get('etag') ?? '', json };
  }

  /** A repeated step is numbered, so new steps must come after the recorded ones of that name. */
  note(step: string, observation: object): void {
    let name = step;
    for (let count = 2; name in this.steps; count += 1) name = `${step} (${count})`;
    this.steps[name] = observation;
  }

  expand(text: string): string {
    return text.replace(/\$([A-Z]+)/g, (_, name: string) => this.variables[name]!);
  }
}

/** Output that is not JSON stays text, and shows as a difference in the transcript. */
function parse(line: string): unknown {
  return /^[[{]/.test(line) ? JSON.parse(line) : line;
}

function stable(json: unknown): unknown {
  return JSON.parse(JSON.stringify(json), (name, value) =>
    VARIABLE_FIELDS.test(name) ? `<${typeof value}>` : value,
  );
}

function shapeOf(json: unknown): unknown {
  if (Array.isArray(json)) return json.slice(0, 1).map(shapeOf);
  if (typeof json !== 'object' || json === null) return '<value>';
  return Object.fromEntries(Object.entries(json).map(([name, value]) => [name, shapeOf(value)]));
}
