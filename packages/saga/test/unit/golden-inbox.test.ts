import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { SAGAS } from '../golden-inbox.ts';
import { sharedJournal } from './shared-journal.ts';

/** They differ in whether a child's operation has the name of its definition, which is optional. */
const FILES = ['inbox-1.json', 'inbox-1-named-child.json'];

it.each(FILES)(
  'functions, children, messages, cursors, refusals and wake-ups of %s keep their meaning',
  async (file) => {
    const records = JSON.parse(readFileSync(new URL(`../golden/${file}`, import.meta.url), 'utf8'));
    const { place, journal, join, until } = await sharedJournal();
    // Cursors refer to positions, and appends expect versions, so the records that were removed get stand-ins.
    let last = 0;
    for (const { position, stream, version, type, id, data } of records) {
      for (; ++last < position;)
        await until(journal.append([{ stream: 'gap', records: [{ type: 'gap' }] }]));
      expect(version).toBeGreaterThan(await journal.head(stream));
      expect(
        (await until(journal.append([{ stream, records: [{ type, data, ...(id && { id }) }] }])))
          .position,
      ).toBe(position);
    }
    const left = [
      { type: 'joined', data: { sagas: ["saga 'order' version 1"] } },
      { type: 'left', data: {} },
    ];
    const { by } = records.find(({ type }: { type: string }) => type === 'started').data;
    await until(journal.append([{ stream: `saga-program/${by}`, records: left }]));
    const sagas = await join(SAGAS, { leaseMs: 15_000 });
    expect(await until(sagas.result('o'))).toEqual([['bad', 'good'], 'tea in van 3', 'ring twice']);
    const receipts = await until(
      Promise.all(['card 7', 'card bad'].map((key) => sagas.receipt('o', key))),
    );
    expect(receipts.map((each) => each?.status)).toEqual(['refused', 'applied']);
    await place.clock.run(130_000);
    expect(await until(sagas.result('c'))).toMatchObject({ paid: 'b' });
  },
);
