/** Runs experiments, one cluster at a time, and keeps their results. */
import { Experiment } from './experiment.ts';
import { runScenario } from './scenario.ts';
import type { Topology } from './topology.ts';
import type { TransportName } from './transports.ts';
import type { Result } from './verdict.ts';

export class Comparison {
  readonly topologies: readonly Topology[];
  readonly transport: TransportName;
  /** The results of the scripted scenario, by topology. */
  readonly results: Map<string, Result> = new Map();
  experiment: Experiment | undefined;
  narration = '';
  readonly #rate: number;
  readonly #say: (line: string) => void;

  /** @param rate requests per second to each node */
  constructor(
    topologies: readonly Topology[],
    transport: TransportName,
    rate: number,
    say: (line: string) => void,
  ) {
    this.topologies = topologies;
    this.transport = transport;
    this.#rate = rate;
    this.#say = say;
  }

  async measureAll(signal: AbortSignal): Promise<Result[]> {
    this.results.clear();
    for (const [index, topology] of this.topologies.entries()) {
      this.#say(`[${index + 1}/${this.topologies.length}] ${topology.title}`);
      this.results.set(topology.name, await this.run(topology, signal, runScenario));
    }
    return [...this.results.values()];
  }

  /** Starts a cluster, lets `injectFaults` act on it, measures it, and always removes it. */
  async run(
    topology: Topology,
    signal: AbortSignal,
    injectFaults: (experiment: Experiment) => Promise<void>,
  ): Promise<Result> {
    signal.throwIfAborted();
    const experiment = new Experiment(topology, this.transport, (line) => {
      this.narration = line;
      this.#say(`      ${line}`);
    });
    this.experiment = experiment;
    const interrupted = Promise.race([rejection(signal), rejection(experiment.supervisor.signal)]);
    const steps = async (): Promise<Result> => {
      await experiment.open(this.#rate);
      await injectFaults(experiment);
      return experiment.finish();
    };
    try {
      return await Promise.race([interrupted, steps()]);
    } finally {
      await experiment.close();
    }

    /** Rejects when `source` aborts. Closing the experiment removes the listener. */
    function rejection(source: AbortSignal): Promise<never> {
      return new Promise((_, reject) => {
        const listener = (): void => reject(source.reason);
        source.addEventListener('abort', listener, { once: true });
        experiment.supervisor.signal.addEventListener('abort', () =>
          source.removeEventListener('abort', listener),
        );
      });
    }
  }
}
