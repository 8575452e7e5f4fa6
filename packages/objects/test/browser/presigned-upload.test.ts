/** A page in Chromium, on another origin than `s3Handler`. */
import { existsSync } from 'node:fs';
import { AwsV4Signer } from 'aws4fetch';
import { chromium } from 'playwright-core';
import { expect, it } from 'vitest';
import { md5 } from '../../src/conformance/context.ts';
import { CREDENTIALS, listen, serveBucket } from '../subjects.ts';

const CANDIDATES = [process.env.CHROMIUM_PATH, '/usr/bin/chromium', '/usr/bin/chromium-browser'];
const executablePath = CANDIDATES.find((path) => path !== undefined && existsSync(path));
const hasNoBrowser = executablePath === undefined && process.env.CI !== 'true';

it.skipIf(hasNoBrowser)(
  'only a page of an allowed origin uploads through a presigned URL',
  async () => {
    const servePage = () =>
      listen(
        (_, response) => void response.writeHead(200, { 'content-type': 'text/html' }).end('app'),
      );
    await using app = await servePage();
    await using stranger = await servePage();
    await using server = await serveBucket({ corsOrigins: [app.endpoint] });
    const headers = { 'x-amz-meta-owner': 'ada' };
    const url = `${server.endpoint}/files/cat.txt`;
    const signer = new AwsV4Signer({
      ...CREDENTIALS,
      method: 'PUT',
      url,
      headers,
      service: 's3',
      signQuery: true,
    });
    const presigned = (await signer.sign()).url.href;

    await using browser = await chromium.launch({
      executablePath: executablePath!,
      args: ['--no-sandbox', '--disable-background-networking'],
    });
    const page = await browser.newPage();
    const upload = (target: string): Promise<string> =>
      page.evaluate(
        async (request) => {
          const body = new Blob(['meow'], { type: 'text/plain' });
          const response = await fetch(request.target, {
            method: 'PUT',
            headers: request.headers,
            body,
          });
          return `${response.status} ${response.headers.get('etag') ?? (await response.text())}`;
        },
        { target, headers },
      );

    await page.goto(stranger.endpoint);
    await expect(upload(presigned)).rejects.toThrow('Failed to fetch');
    await page.goto(app.endpoint);
    expect(await upload(presigned.replace('cat.txt', 'dog.txt'))).toMatch(
      /^403 .*SignatureDoesNotMatch/s,
    );
    expect((await server.store.list()).objects).toEqual([]);
    expect(await upload(presigned)).toBe(`200 "${md5('meow')}"`);
    expect(await server.store.head('cat.txt')).toMatchObject({
      contentType: 'text/plain',
      metadata: { owner: 'ada' },
    });
  },
  120_000,
);
