import { describe, expect, it, vi } from 'vitest';

async function printed(example: () => Promise<unknown>): Promise<unknown[][]> {
  const lines: unknown[][] = [];
  const log = vi.spyOn(console, 'log').mockImplementation((...line) => void lines.push(line));
  await example();
  log.mockRestore();
  return lines;
}

describe('the examples print their expected output', () => {
  it('two writers', async () => {
    expect(await printed(() => import('../../examples/two-writers.ts'))).toEqual([
      ['The quick brown fox jumps over the lazy dog.', true],
      ['The fox jumps over the lazy dog.'],
    ]);
  });

  it('a list of todos', async () => {
    expect(await printed(() => import('../../examples/todo-list.ts'))).toEqual([
      ['x Call Ben, - Buy milk'],
      ['x Call Ben, - Buy milk'],
      ['- Buy milk, x Call Ben'],
    ]);
  });

  it('a schema migration', async () => {
    expect(await printed(() => import('../../examples/migration.ts'))).toEqual([
      [['Ann', 'Ben']],
      [['Ann', 'Ben', 'Cem']],
    ]);
  });

  it('a server with a room', async () => {
    expect(await printed(() => import('../../examples/room.ts'))).toEqual([
      ['on the server:', { groceries: ['alice'] }],
    ]);
  });
});
