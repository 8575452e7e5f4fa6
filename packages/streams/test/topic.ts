/** A minimal topic on a journal, because this package must not depend on a broker. */
import type { Journal } from '@ds/journal';
import type { Input, Output, Sink, Source } from '../src/index.ts';

export interface Topic extends Source, Sink {
  publish(partition: number, inputs: readonly Input[]): Promise<unknown>;
  /** The contents of partition 0, to which `writes` sends everything. */
  all(): Promise<Output[]>;
}

export function topicOn(journal: Journal, name: string, partitions = 1): Topic {
  const write = (partition: number, inputs: readonly Input[]) => [
    { stream: `${name}/${partition}`, records: inputs.map((data) => ({ type: 'message', data })) },
  ];
  return {
    partitions,
    writes: (messages) => write(0, messages),
    publish: (partition, inputs) => journal.append(write(partition, inputs)),
    async *read(partition, options) {
      for await (const page of journal.read({ stream: `${name}/${partition}`, ...options })) {
        yield page.map(({ data, version }) => ({ ...(data as Input), offset: version }));
      }
    },
    async all() {
      const outputs: Output[] = [];
      for await (const page of journal.read({ stream: `${name}/0` })) {
        outputs.push(...page.map(({ data }) => data as Output));
      }
      return outputs;
    },
  };
}
