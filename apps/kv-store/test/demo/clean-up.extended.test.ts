/** However the demo ends, it leaks no process, directory or port. */
import { createServer } from 'node:net';
import { fileURLToPath } from 'node:url';
import type { BuiltDemo, RunningDemo } from '@ds/demo/built';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { buildDemo, isAlive, run as runDemo, untilState } from './built-demo.ts';

const program = (name: string): string =>
  fileURLToPath(new URL(`./programs/${name}.mjs`, import.meta.url));

let built: BuiltDemo;
let demo: RunningDemo | undefined;

beforeAll(async () => {
  built = await buildDemo();
});

afterAll(() => built?.remove());

afterEach(async () => {
  await demo?.close();
  demo = undefined;
});

function run(...args: string[]): RunningDemo {
  demo = runDemo(built, args);
  return demo;
}

describe('a demo that is interrupted during the import', () => {
  for (const [signal, code] of [
    ['SIGINT', 130],
    ['SIGTERM', 143],
  ] as const) {
    it(`leaves nothing behind after ${signal}`, async () => {
      const subject = run();
      const state = await untilState(subject, ({ import: { records } }) => records > 0);
      const pids = state.nodes.map((node) => node.pid!);
      expect(pids.filter(isAlive)).toHaveLength(3);
      expect(subject.leftovers()).toHaveLength(1);
      subject.signal(signal);
      expect(await subject.exited).toBe(code);
      expect(pids.filter(isAlive)).toEqual([]);
      expect(subject.leftovers()).toEqual([]);
      await Promise.all(state.nodes.map((node) => canListen(Number(new URL(node.httpUrl).port))));
    });
  }
});

describe('a supervisor that is itself killed with SIGKILL', () => {
  it('takes its nodes with it', async () => {
    const subject = run();
    const state = await untilState(subject, ({ import: { records } }) => records > 0);
    subject.signal('SIGKILL');
    expect(await subject.exited).toBe('SIGKILL');
    await expect
      .poll(() => state.nodes.map((node) => node.pid!).filter(isAlive), { timeout: 20_000 })
      .toEqual([]);
  });
});

describe('a demo whose node exits unexpectedly', () => {
  it("exits with the node's last output and leaks nothing", async () => {
    const subject = run('--headless', '--server', program('full-disk-server'));
    expect(await subject.exited).toBe(1);
    expect(subject.output).toContain('Node n2 exited unexpectedly (exit code 5).');
    expect(subject.output).toContain('The disk is full: free some space and start again.');
    expect(subject.output).not.toContain('    at ');
    expect(subject.leftovers()).toEqual([]);
  });
});

describe('a demo that cannot start', () => {
  it('shows the last output of a node that fails to start', async () => {
    const subject = run('--headless', '--server', program('broken-server'));
    expect(await subject.exited).toBe(1);
    expect(subject.output).toMatch(/Node n\d did not start \(exit code 7\)\./);
    expect(subject.output).toContain('the stub has no more to give');
    expect(subject.output).not.toContain('    at ');
    expect(subject.leftovers()).toEqual([]);
  });

  it("reports in one line that the dashboard's port is in use", async () => {
    const blocker = createServer();
    const port = await new Promise<number>((resolve) => {
      blocker.listen(0, '127.0.0.1', () => resolve((blocker.address() as { port: number }).port));
    });
    const subject = run('--headless', '--port', String(port));
    expect(await subject.exited).toBe(1);
    expect(subject.output.trim()).toBe(
      `The demo failed: Port ${port} is in use: choose another with --port, or omit it to use a free port.`,
    );
    expect(subject.leftovers()).toEqual([]);
    blocker.close();
  });

  it('reports an invalid option in one line', async () => {
    const unknown = run('--fast');
    expect(await unknown.exited).toBe(2);
    expect(unknown.output.trim()).toBe("The demo failed: Unknown option '--fast'; see --help.");
    await unknown.close();
    const odd = run('--records', 'many');
    expect(await odd.exited).toBe(2);
    expect(odd.output.trim()).toBe(
      "The demo failed: --records must be an integer from 1000 to 10000000, got 'many'.",
    );
  });
});

/** Binds the port briefly to prove that it is free. */
async function canListen(port: number): Promise<void> {
  const server = createServer();
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject).listen(port, '127.0.0.1', resolve);
  });
  await new Promise((resolve) => server.close(resolve));
}
