/** Last write wins on users' devices, whose clocks differ by minutes or hours. */
import { ClockError, compareTimestamps, HybridLogicalClock, type NodeTimestamp } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';

interface Edit {
  readonly title: string;
  readonly timestamp: NodeTimestamp;
}

const HOUR_MS = 3_600_000;

/** Simulates a wrong clock. A real program leaves the option `clock` out. */
function clockAheadBy(aheadMs: number): ManualClock {
  const clock = new ManualClock();
  clock.setWall(Date.UTC(2030, 0, 1) + aheadMs);
  return clock;
}

class Device {
  readonly node: string;
  readonly #clock: HybridLogicalClock;
  latest: Edit | undefined;

  constructor(node: string, aheadMs: number) {
    this.node = node;
    // No limit, because a device whose own clock is behind would reject everyone's edits.
    this.#clock = new HybridLogicalClock({ clock: clockAheadBy(aheadMs), maxOffsetMs: 0 });
  }

  edit(title: string): Edit {
    // Two devices can issue the same timestamp, and then the node decides.
    return { title, timestamp: { ...this.#clock.now(), node: this.node } };
  }

  receive(edit: Edit): void {
    this.#clock.update(edit.timestamp);
    if (!this.latest || compareTimestamps(edit.timestamp, this.latest.timestamp) > 0) {
      this.latest = edit;
    }
  }
}

// Only the server's clock can be trusted, so the server enforces the limit.
const server = new HybridLogicalClock({ clock: clockAheadBy(0), maxOffsetMs: 24 * HOUR_MS });

function relay(edit: Edit, ...devices: Device[]): void {
  try {
    server.update(edit.timestamp);
  } catch (error) {
    if (!(error instanceof ClockError && error.code === 'CLOCK_REMOTE_AHEAD')) throw error;
    console.log(`${edit.timestamp.node}: not saved, please correct the date`);
    return;
  }
  for (const device of devices) device.receive(edit);
}

const phone = new Device('phone', HOUR_MS);
const laptop = new Device('laptop', 0);
const tablet = new Device('tablet', -48 * HOUR_MS);
relay(phone.edit('Trip'), phone, laptop, tablet);

// Two concurrent edits arrive in different orders. Both follow the phone's, despite its clock.
const rome = laptop.edit('Trip to Rome');
const oslo = tablet.edit('Trip to Oslo');
relay(rome, laptop);
relay(oslo, phone, laptop, tablet);
relay(rome, phone, tablet);

relay(new Device('watch', 365 * 24 * HOUR_MS).edit('No trip'), phone, laptop, tablet);
for (const { node, latest } of [phone, laptop, tablet]) console.log(`${node}: ${latest?.title}`);
