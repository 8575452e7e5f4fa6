import { describe, expect, it } from 'vitest';
import { type BatchWriter, Importer } from '../../src/demo/importer.ts';
import { Meter } from '../../src/demo/meter.ts';

const records = Array.from({ length: 1_234 }, (_, index) => ({
  key: `k${index}`,
  value: `${index}`,
}));
const never = new AbortController().signal;

function collector(): BatchWriter & { readonly keys: string[] } {
  const keys: string[] = [];
  return {
    keys,
    async batch(batch) {
      keys.push(...batch.map((record) => record.key));
    },
  };
}

function importer(isDisturbed = (): boolean => false): Importer {
  return new Importer(records, new Meter(() => 0), isDisturbed);
}

describe('the import', () => {
  it('writes each record once and counts acknowledged records', async () => {
    const [one, two] = [collector(), collector()];
    const subject = importer();
    await subject.run([one, two], never);
    const keys = [...one.keys, ...two.keys];
    expect(new Set(keys).size).toBe(records.length);
    expect(keys).toHaveLength(records.length);
    expect(subject.acknowledged).toBe(records.length);
  });

  it('pauses at its limit, so that a planned kill happens mid-import', async () => {
    const writer = collector();
    const subject = importer();
    subject.limit(500);
    const run = subject.run([writer], never);
    await subject.waitFor(500);
    expect(subject.acknowledged).toBe(500);
    subject.limit(Number.POSITIVE_INFINITY);
    await run;
    expect(subject.acknowledged).toBe(records.length);
  });

  it('retries a batch with an unknown outcome, and counts it only when acknowledged', async () => {
    const writer = collector();
    let failures = 3;
    const flaky: BatchWriter = {
      async batch(batch, signal) {
        if (failures-- > 0) throw new Error('no answer');
        await writer.batch(batch, signal);
      },
    };
    const subject = importer();
    await subject.run([flaky], never);
    expect(new Set(writer.keys).size).toBe(records.length);
    expect(subject.acknowledged).toBe(records.length);
  });

  it('gives up on a failing batch, but not while the user keeps nodes down', async () => {
    let failures = 100;
    const failing: BatchWriter = {
      async batch() {
        if (failures-- > 0) throw new Error('no majority');
      },
    };
    const patient = importer(() => true);
    await patient.run([failing], never);
    expect(patient.acknowledged).toBe(records.length);
    failures = 100;
    await expect(importer().run([failing], never)).rejects.toThrow('no majority');
  });

  it("rejects with its signal's reason, even while paused at its limit", async () => {
    const stop = new AbortController();
    const subject = importer();
    subject.limit(100);
    const run = subject.run([collector()], stop.signal);
    await subject.waitFor(100);
    stop.abort(new Error('enough'));
    await expect(run).rejects.toThrow('enough');
  });
});
