/** Shows a topology's file, as embedded when the page was built. */
const SOURCES = import.meta.glob<string>('../../src/topologies/*.ts', {
  query: '?raw',
  import: 'default',
  eager: true,
});

export function Source({ name }: { name: string }) {
  const text = SOURCES[`../../src/topologies/${name}.ts`] ?? '';
  // Splitting on a capturing group leaves the string literals at the odd positions.
  const parts = text.split(/('[^'\n]*')/);
  return (
    <>
      <small>
        The topology is this file, <code>src/topologies/{name}.ts</code>. The cart code is the same
        for all.
      </small>
      <pre>{parts.map((part, index) => (index % 2 ? <em key={index}>{part}</em> : part))}</pre>
    </>
  );
}
