/** A `thread.module`. The key `command` makes it act on the member's thread. */
import { backupStores, verifyBackup } from '../../src/admin.ts';
import type { MemberHandle, MergeFunction } from '../../src/index.ts';

export const merges: Record<string, MergeFunction> = {
  longest: (a, b) => (a.length > b.length ? a : b),
};

export function start(member: MemberHandle): () => void {
  const stopped = new AbortController();
  const obey = async (): Promise<void> => {
    for await (const { value } of member.watch('command', { signal: stopped.signal })) {
      if (value === 'crash') throw new Error('planted crash');
      const { stores } = await verifyBackup(backupStores(member));
      await member.put('backed-up', stores.length);
    }
  };
  void obey().catch((error) => {
    if (!stopped.signal.aborted) throw error;
  });
  return () => stopped.abort();
}
