/** Waits for the operations that take as long as their data needs, and shows their progress. */
import { note, Progress } from '@ds/internal/command';
import { showAlteration } from '../admin/tables.ts';
import type { CallOptions } from './admin-client.ts';
import type { Session } from './session.ts';

export async function moving<Result>(
  session: Session,
  call: (options: CallOptions) => Promise<Result>,
): Promise<Result> {
  await session.client.findQuorum();
  return showingProgress(call);
}

export async function showingProgress<Result>(
  call: (options: CallOptions) => Promise<Result>,
): Promise<Result> {
  using progress = new Progress();
  let noted: string | undefined;
  return await call({
    isLong: true,
    onProgress: ({ remaining, waitingFor, alteration }) => {
      if (waitingFor !== undefined && waitingFor !== noted) {
        progress.clear();
        note(`waiting: ${waitingFor}`);
      } else if (alteration) progress.show(showAlteration(alteration));
      else if (remaining > 0) progress.show(`shards left to move: ${remaining}`);
      noted = waitingFor;
    },
  });
}

export function cancelledBy(command: string): string {
  return `what has begun continues, until \`ds-cluster ${command}\` cancels it`;
}
