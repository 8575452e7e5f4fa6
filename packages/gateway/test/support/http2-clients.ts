/** Three independent HTTP/2 clients behind one interface. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { chromium } from 'playwright-core';
import { Client } from 'undici';
import { onTestFinished } from 'vitest';
import { CERTIFICATE } from './certificate.ts';
import { files } from './fixtures.ts';
import type { Answer } from './protocols.ts';

export const CURL = '/usr/bin/curl';
export const CHROMIUM = '/usr/bin/chromium';

export interface Message {
  readonly method: string;
  readonly path: string;
  readonly fields: [name: string, value: string][];
  readonly body: string | undefined;
}

type Send = (message: Message) => Promise<Answer<string>>;

async function curl(url: string): Promise<Send> {
  const write = files();
  const common = ['-q', '-sSig', '--http2', '--noproxy', '*', '--cacert', write('ca', CERTIFICATE)];
  return async ({ method, path, fields, body }) => {
    const { stdout } = await promisify(execFile)(CURL, [
      ...common,
      ...(method === 'HEAD' ? ['-I'] : ['-X', method]),
      ...fields.flatMap(([name, value]) => ['-H', value === '' ? `${name};` : `${name}: ${value}`]),
      ...(body === undefined ? [] : ['--data-binary', `@${write('body', body)}`]),
      url + path,
    ]);
    const end = stdout.indexOf('\r\n\r\n');
    const [first, ...lines] = stdout.slice(0, end).split('\r\n');
    return {
      status: Number(/^HTTP\/2 (\d+)/.exec(first!)![1]),
      lines,
      body: stdout.slice(end + 4),
    };
  };
}

async function undici(url: string): Promise<Send> {
  const client = new Client(url, { connect: { ca: CERTIFICATE } });
  onTestFinished(() => client.destroy());
  return async ({ method, path, fields, body = null }) => {
    const answer = await client.request({ method, path, headers: fields.flat(), body });
    const lines = Object.entries(answer.headers).flatMap(([name, value]) =>
      [value].flat().map((each) => `${name}: ${each}`),
    );
    return { status: answer.statusCode, lines, body: await answer.body.text() };
  };
}

/** `fetch` in a page, which hides redirects and cookies, and omits the headers that it owns. */
async function browser(url: string): Promise<Send> {
  const args = ['--no-sandbox', '--disable-background-networking', '--ignore-certificate-errors'];
  const instance = await chromium.launch({ executablePath: CHROMIUM, args });
  onTestFinished(() => instance.close());
  const page = await instance.newPage();
  await page.goto(`${url}/start`);
  return (message) =>
    page.evaluate(async ({ method, path, fields, body = null }) => {
      const options = { redirect: 'manual', credentials: 'omit', cache: 'no-store' } as const;
      const answer = await fetch(path, { ...options, method, headers: fields, body });
      const lines: string[] = [];
      answer.headers.forEach((value, name) => void lines.push(`${name}: ${value}`));
      return { status: answer.status, lines, body: await answer.text() };
    }, message);
}

export const HTTP2_CLIENTS: Record<'curl' | 'undici' | 'Chromium', (url: string) => Promise<Send>> =
  { curl, undici, Chromium: browser };
