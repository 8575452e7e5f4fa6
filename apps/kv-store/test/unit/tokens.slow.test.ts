import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClientTokens } from '@ds/transport-ws/internal';
import { afterAll, expect, it } from 'vitest';
import { watchTokens } from '../../src/server/start-server.ts';
import { parseTokenFile } from '../../src/server/token-file.ts';

const directory = mkdtempSync(join(tmpdir(), 'ds-kv-tokens-'));
afterAll(() => rmSync(directory, { recursive: true }));

it('a replaced token file takes effect and is logged', {
  timeout: 60_000,
}, async () => {
  const file = join(directory, 'tokens');
  const [former, next] = ['web the-former-secret', 'web another-secret-of-it'];
  writeFileSync(file, former);
  const known = new ClientTokens(parseTokenFile(former));
  const said: string[] = [];
  const unwatch = watchTokens({ tokens: { file, known } }, { say: (event) => said.push(event) });
  const until = async (event: string, text: string): Promise<void> => {
    // With one-second timestamps, the modification time may be unchanged.
    for (let turn = 0; !said.includes(event); turn += 1) {
      writeFileSync(file, text + '\n'.repeat(turn % 2));
      await new Promise((resolve) => setTimeout(resolve, 1_500));
    }
  };
  await until('tokens', next);
  expect(known.ownerOf('another-secret-of-it')?.id).toBe('web');
  expect(known.ownerOf('the-former-secret')).toBeUndefined();
  await until('problem', 'nonsense');
  expect(known.ownerOf('another-secret-of-it')?.until.aborted).toBe(false);
  unwatch();
});

it('a client can have many watches without a listener leak warning', async () => {
  const warnings: Error[] = [];
  const note = (warning: Error): void => void warnings.push(warning);
  process.on('warning', note);
  const { until } = new ClientTokens(parseTokenFile('web a-secret-of-20-bytes')).ownerOf(
    'a-secret-of-20-bytes',
  )!;
  for (let count = 0; count < 20; count += 1) until.addEventListener('abort', () => {});
  await new Promise((resolve) => setImmediate(resolve));
  process.off('warning', note);
  expect(warnings).toEqual([]);
});

it('a token file may have any line ends', () => {
  const text = '# clients\rweb a-secret-of-20-bytes\r\nops a-secret-of-20-bytez\r';
  expect([...parseTokenFile(text).keys()]).toEqual(['web', 'ops']);
});
