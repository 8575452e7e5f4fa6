import { MemoryStore } from '@ds/storage/memory';
import { it } from 'vitest';
import { openJournal } from '../../src/index.ts';
import { openReplicatedJournal } from '../../src/machine.ts';
import { expectCompaction } from '../compaction.ts';
import { OneMember } from '../one-member.ts';

it('trimming rooms fails no reader of a whole embedded journal', async () =>
  expectCompaction(await openJournal({ store: new MemoryStore() })));

it('trimming rooms fails no reader of a whole replicated journal', () =>
  expectCompaction(openReplicatedJournal(new OneMember().options)));
