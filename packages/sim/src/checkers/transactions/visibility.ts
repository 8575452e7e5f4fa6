/**
 * Checks the levels read committed, read atomic and causal consistency (Biswas and Enea, OOPSLA
 * 2019, section 2).
 *
 * All three have the same rule. Suppose that a transaction reads a key from writer A, while another
 * writer B of that key is visible to it. Then B must have committed before A. The levels differ in
 * which writers count as visible. At these levels, each transaction is a single node of the graph.
 */
import type { Graph } from './graph.ts';
import type { TransactionValue } from './history.ts';
import { INITIAL, type Observations, type Read } from './observations.ts';
import { cycleFinding, type Finding, format } from './report.ts';
import type { Budget } from './search.ts';

export class Visibility {
  readonly #graph: Graph;
  readonly #observations: Observations;
  readonly #sessions: readonly number[][];
  /** By transaction, the keys that it wrote. */
  readonly #written: Set<TransactionValue>[];
  /** The first read of an initial state although a writer was visible. */
  finding: Finding | undefined;

  constructor(graph: Graph, observations: Observations, sessions: readonly number[][]) {
    this.#graph = graph;
    this.#observations = observations;
    this.#sessions = sessions;
    this.#written = observations.history.map(
      ({ operations }) =>
        new Set(operations.filter(({ type }) => type !== 'read').map(({ key }) => key)),
    );
  }

  #force(visible: number, { reader, key, writer }: Read, anomaly: Finding['anomaly']): void {
    if (visible === writer) return;
    const source = writer === INITIAL ? 'its initial state' : `T${writer}`;
    const text = `T${reader} read ${format(key.name)} from ${source} although the write of T${visible} was visible to it`;
    const forcedBy = { anomaly, text, involved: [reader, visible] };
    if (writer === INITIAL) this.finding ??= forcedBy;
    else this.#graph.add(visible, writer, { kind: 'ww', key: key.name, forcedBy });
  }

  /** Read committed: the writers of earlier reads are visible. Applies to registers only. */
  addMonotonicReads(): void {
    for (const reads of this.#observations.reads) {
      this.#addSources(reads, (source, read, earlier) => {
        if (earlier && read.key.kind === 'register')
          this.#force(source, read, 'non-monotonic-read');
      });
    }
  }

  /**
   * Adds the edges of the level read atomic. At this level, a transaction must see all writes of
   * every transaction that it reads from, and the earlier writes of its own session.
   */
  addAtomicReads(): void {
    const { history, reads } = this.#observations;
    for (const session of this.#sessions) {
      const latest = new Map<TransactionValue, number>();
      for (const id of session) {
        this.#addSources(reads[id]!, (source, read) => this.#force(source, read, 'fractured-read'));
        for (const read of reads[id]!) {
          const own = latest.get(read.key.name);
          if (own !== undefined) this.#force(own, read, 'causality-violation');
        }
        if (history[id]!.outcome !== 'committed') continue;
        for (const key of this.#written[id]!) latest.set(key, id);
      }
    }
  }

  /**
   * `reads` are the reads of one transaction. For each transaction that it read from, calls `pair`
   * with each of those reads whose key that source also wrote.
   */
  #addSources(
    reads: readonly Read[],
    pair: (source: number, read: Read, earlier: boolean) => void,
  ): void {
    const byKey = new Map<TransactionValue, number[]>();
    const sources = new Map<number, number>();
    for (const [index, { key, writer }] of reads.entries()) {
      if (byKey.has(key.name)) byKey.get(key.name)!.push(index);
      else byKey.set(key.name, [index]);
      if (writer !== INITIAL && !sources.has(writer)) sources.set(writer, index);
    }
    for (const [source, firstRead] of sources) {
      const written = this.#written[source]!;
      for (const key of written.size < byKey.size ? written : byKey.keys()) {
        if (!written.has(key)) continue;
        for (const index of byKey.get(key) ?? []) pair(source, reads[index]!, firstRead < index);
      }
    }
  }

  /**
   * Checks causal consistency, under which a transaction must see every write that causally
   * precedes it. Computing all such pairs would be expensive. This instead takes a topological
   * order, adds only the required edges that contradict it, and repeats until there are none.
   */
  checkCausality(preferred: readonly number[], budget: Budget): Finding | true | 'unknown' {
    const { history, keys, reads } = this.#observations;
    const causes = reads.map((own) =>
      own.map(({ writer }) => writer).filter((id) => id !== INITIAL),
    );
    for (const session of this.#sessions) {
      let previous: number | undefined;
      for (const id of session) {
        if (previous !== undefined) causes[id]!.push(previous);
        if (history[id]!.outcome === 'committed') previous = id;
      }
    }
    for (let edges = -1; edges < this.#graph.from.length;) {
      edges = this.#graph.from.length;
      const { position, acyclic } = this.#graph.sort(preferred);
      if (!acyclic) return cycleFinding(this.#graph.shortestCycle(position));
      budget.steps -= edges;
      // By reader, the first position at which a version that it read is overwritten.
      const horizon = new Int32Array(history.length).fill(position.length);
      for (const key of keys.values()) {
        const writers = key.writers.sort((a, b) => position[a]! - position[b]!);
        const next = new Map(
          writers.map((id, index) => [writers[index - 1] ?? INITIAL, position[id]!]),
        );
        for (const { reader, writer } of key.reads) {
          horizon[reader] = Math.min(horizon[reader]!, next.get(writer) ?? position.length);
        }
      }
      for (const reader of preferred) {
        const past = new Set([reader]);
        for (const id of past) {
          budget.steps -= causes[id]!.length + reads[reader]!.length;
          if (budget.steps < 0) return 'unknown';
          for (const cause of causes[id]!)
            if (position[cause]! >= horizon[reader]!) past.add(cause);
          if (id === reader) continue;
          for (const read of reads[reader]!) {
            const newer = read.writer === INITIAL || position[id]! > position[read.writer]!;
            if (newer && this.#written[id]!.has(read.key.name))
              this.#force(id, read, 'causality-violation');
          }
        }
        if (this.finding) return this.finding;
      }
    }
    return true;
  }
}
