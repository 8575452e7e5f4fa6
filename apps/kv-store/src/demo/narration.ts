/**
 * The demo's terminal output: introduction, live events and summary. It assumes no knowledge of
 * Raft.
 */
import { styleText } from 'node:util';
import type { Outcome } from './outcome.ts';
import { ProgressBar } from './progress-bar.ts';
import type { DemoEvent, EventKind } from './state.ts';
import type { Supervisor } from './supervisor.ts';

const SIGNS: Record<EventKind, string> = {
  note: styleText('dim', '·'),
  kill: styleText('red', '✗'),
  cut: styleText('yellow', '✂'),
  restart: styleText('blue', '↻'),
  rejoin: styleText('blue', '↻'),
  join: styleText('blue', '+'),
  joined: styleText('green', '✓'),
  left: styleText('yellow', '−'),
  'caught-up': styleText('green', '✓'),
  leader: styleText('cyan', '★'),
  resumed: styleText('green', '▶'),
  verified: styleText('green', '✓'),
  trouble: styleText('red', '!'),
};

export class Narration {
  readonly #bar: ProgressBar;
  readonly #out: NodeJS.WriteStream;

  constructor(out: NodeJS.WriteStream) {
    this.#out = out;
    this.#bar = new ProgressBar(out);
  }

  opening(records: number, source: string, licence: string): void {
    const count = records.toLocaleString('en');
    this.#say('');
    this.#say(`  ${styleText('bold', 'A key-value store that survives kill -9')}`);
    this.#say(
      styleText(
        'dim',
        `  Three nodes run as three processes, each with a replica on this disk. A write`,
      ),
    );
    this.#say(
      styleText('dim', `  is acknowledged once two of them have synced it. The demo imports`),
    );
    this.#say(
      styleText('dim', `  ${count} ${source} (${licence}) while it kills, adds and removes nodes.`),
    );
    this.#say('');
  }

  dashboard(url: string): void {
    this.#say(`  Dashboard  ${styleText(['bold', 'cyan'], url)}`);
    this.#say('');
  }

  /** Prints the supervisor's events and progress from now on. */
  follow(supervisor: Supervisor): void {
    supervisor.events.onEvent((event) => this.#bar.line(eventLine(event)));
    supervisor.onTick(() => {
      const { phase, import: progress } = supervisor.tick();
      if (phase === 'importing') {
        const detail = `${progress.perSecond.toLocaleString('en')}/s`;
        this.#bar.update('importing', progress.records, progress.total, detail);
      } else if (phase === 'verifying') {
        this.#bar.update(
          'reading back',
          progress.readBack,
          progress.copies,
          "checking each node's own replica",
        );
      } else {
        this.#bar.clear();
      }
    });
  }

  ending(outcome: Outcome): void {
    this.#bar.clear();
    const { records, lost, wrong, elections } = outcome;
    const fine = lost === 0 && wrong === 0;
    const verdict = fine
      ? styleText(['green', 'bold'], 'Nothing was lost.')
      : styleText(['red', 'bold'], `${lost} records lost, ${wrong} wrong.`);
    this.#say('');
    this.#say(
      `  ${verdict} Every record was read back from every node: ${number(records)} records,`,
    );
    this.#say(`  ${lost} lost, ${wrong} wrong, ${outcome.staleReads} stale reads.`);
    this.#say('');
    this.#row(
      'Killed',
      `the leader ${times(outcome.leaderKills)}, a follower ${times(outcome.followerKills)}`,
    );
    const gap = `${number(elections.p50Ms)} ms median, ${number(elections.maxMs)} ms at most`;
    this.#row(
      'Membership',
      `${outcome.joined} node joined with an empty disk, ${outcome.removed} was removed`,
    );
    if (elections.count > 0) {
      this.#row('Failover', `${gap} (from kill to the next acknowledged write)`);
    }
    this.#row('Throughput', `${number(outcome.writesPerSecond)} records/s, durably`);
    this.#row('Other load', `${number(outcome.livePuts)} single puts, p50 ${outcome.putP50Ms} ms`);
    this.#row('Retries', `${number(outcome.retries)}, each applied once`);
    this.#row('Duration', `${outcome.seconds} s`);
    for (const [id, { fdatasync, fsync }] of Object.entries(outcome.syncs ?? {})) {
      this.#row(`Syncs of ${id}`, `${number(fdatasync)} fdatasync, ${number(fsync)} fsync`);
    }
    this.#say('');
  }

  staying(url: string): void {
    this.#say(
      `  The cluster is still running: open ${styleText(['bold', 'cyan'], url)} and kill a node.`,
    );
    this.#say(styleText('dim', `  Ctrl-C stops all nodes and cleans up.`));
    this.#say('');
  }

  /** Erases the progress bar, so that other output can follow. */
  clear(): void {
    this.#bar.clear();
  }

  #row(name: string, text: string): void {
    this.#say(`  ${styleText('dim', name.padEnd(14))} ${text}`);
  }

  #say(text: string): void {
    this.#out.write(`${text}\n`);
  }
}

function eventLine({ atMs, kind, text }: DemoEvent): string {
  const at = (atMs / 1_000).toFixed(1).padStart(6);
  return `${styleText('dim', `${at}s`)} ${SIGNS[kind]} ${text}`;
}

function number(value: number): string {
  return value.toLocaleString('en');
}

function times(count: number): string {
  if (count === 1) return 'once';
  return count === 2 ? 'twice' : `${count} times`;
}
