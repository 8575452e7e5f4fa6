import type { Clock } from '@ds/clock';
import type { FileSystem } from '@ds/storage';
import type { Transport } from '@ds/transport';

/** Everything that differs between a process, a browser tab and the simulator. */
export interface WebHost {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly random: () => number;
  readonly onProblem: (problem: string) => void;
}

/** A node also has a disk, and a place in the groups. */
export interface Host extends WebHost {
  readonly self: string;
  readonly fileSystem: FileSystem;
  readonly directory: string;
  /** Where other nodes reach this one, on a transport that dials. A node gets no vote without it. */
  readonly address?: string | undefined;
  /** Whether empty directories may found the ring and the groups. Only the first start may. @default false */
  readonly bootstrap?: boolean | undefined;
}
