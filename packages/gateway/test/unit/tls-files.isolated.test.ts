import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { TlsFiles } from '../../src/tls/tls-files.ts';
import { CERTIFICATE, CERTIFICATE_KEY } from '../support/certificate.ts';

/** Edits the years of the fixture, which only invalidates a signature that nothing checks here. */
function certificateFor(fromYear: number, toYear: number): string {
  const years = [fromYear, toYear];
  const der = new X509Certificate(CERTIFICATE).raw
    .toString('latin1')
    .replace(/\d{2,4}(?=\d{10}Z)/g, ({ length }) => String(years.shift()).slice(-length));
  return new X509Certificate(Buffer.from(der, 'latin1')).toString();
}

const VALID = certificateFor(2030, 2045);
const EXPIRED = certificateFor(2030, 2031);
const FUTURE = certificateFor(2040, 2045);

describe.each(['cert', 'ca'] as const)('the file of a %s', (part) => {
  function watch(initial: string) {
    vi.useFakeTimers({ now: Date.UTC(2035, 0) });
    const folder = mkdtempSync(join(tmpdir(), 'ds-tls-'));
    const file = join(folder, part);
    const keyFile = join(folder, 'key');
    writeFileSync(file, initial);
    writeFileSync(keyFile, CERTIFICATE_KEY);

    const files = new TlsFiles(
      'tls',
      part === 'ca' ? { caFile: file } : { certFile: file, keyFile },
    );
    onTestFinished(() => {
      files.close();
      vi.useRealTimers();
      rmSync(folder, { recursive: true });
    });
    const problems: string[] = [];
    let inUse: string | undefined;
    files.watch(
      (material) => void (inUse = material[part]),
      (problem) => problems.push(problem),
    );
    const inUseAfterWriting = (pem: string): string | undefined => {
      writeFileSync(file, pem);
      vi.advanceTimersByTime(3_000);
      return inUse;
    };
    return { inUseAfterWriting, problems };
  }

  it('replaces a valid one only within its validity period', () => {
    const { inUseAfterWriting, problems } = watch(VALID);
    expect([EXPIRED, FUTURE].map(inUseAfterWriting)).toEqual([VALID, VALID]);
    vi.setSystemTime(Date.UTC(2042, 0));
    expect(inUseAfterWriting(FUTURE)).toBe(FUTURE);
    expect(problems).toEqual([
      expect.stringMatching(/expired on 2031.*stay in effect/),
      expect.stringMatching(/not valid before 2040.*stay in effect/),
    ]);
  });

  it('that has expired at the start is used, and reported once', () => {
    const { inUseAfterWriting, problems } = watch(EXPIRED);
    expect([EXPIRED, VALID].map(inUseAfterWriting)).toEqual([EXPIRED, VALID]);
    expect(problems).toEqual([expect.stringMatching(/expired on 2031.*renew it$/)]);
  });
});
