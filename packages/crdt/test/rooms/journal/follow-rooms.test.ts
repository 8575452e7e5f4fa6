import { expect, it, vi } from 'vitest';
import { followRooms } from '../../../src/rooms/journal/follow-rooms.ts';
import { Fixture, STREAM } from './fixture.ts';

it("a call covers no record that follows the deletion of the room's stream", async () => {
  const site = new Fixture();
  const records = [
    site.put('snapshot'),
    site.append(STREAM, '$deleted'),
    { ...site.put('snapshot'), version: 1 },
  ];
  site.journal.read = async function* () {
    for (const record of records) yield [record];
  };
  const handle = vi.fn(async () => 0).mockResolvedValueOnce(5);
  const { signal } = new AbortController();
  await expect(followRooms(site.journal, 'search', handle, signal)).rejects.toThrow(
    'ended a live read',
  );
  expect(handle).toHaveBeenCalledTimes(3);
});
