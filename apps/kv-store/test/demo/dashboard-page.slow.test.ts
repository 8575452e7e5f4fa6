import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { PageServer } from '@ds/demo';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { openDashboard, type SupervisedDemo } from '../../src/demo/dashboard.ts';
import type { DemoState } from '../../src/demo/state.ts';

let directory: string;
let page: PageServer;
let commands: string[];
let tick: () => void;

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'ds-web-'));
  writeFileSync(join(directory, 'index.html'), '<!doctype html>the page');
  commands = [];
  const said = (text: string) => async (): Promise<void> => {
    commands.push(text);
  };
  const state = { phase: 'ready', nodes: [], samples: [], events: [] } as unknown as DemoState;
  const supervisor: SupervisedDemo = {
    state: () => state,
    update: () => ({ ...state, nowMs: 42 }),
    onTick: (listener) => {
      tick = listener;
      return () => {
        tick = () => commands.push('a tick after the end');
      };
    },
    kill: (id) => said(`kill ${id}`)(),
    killLeader: said('kill leader'),
    setLoad: (load) => said(`load ${load}`)(),
    add: async () => {
      await said('add')();
      return 'n3';
    },
    remove: (id) => said(`remove ${id}`)(),
    cluster: {
      ids: ['n1', 'n2'],
      restart: (id) => said(`restart ${id}`)(),
      cut: (id) => said(`cut ${id}`)(),
      rejoin: (id) => said(`rejoin ${id}`)(),
    },
  };
  page = await openDashboard(supervisor, directory);
});

afterEach(async () => {
  await page.close();
  rmSync(directory, { recursive: true });
});

const post = async (path: string): Promise<number> =>
  (await fetch(`${page.url}api/${path}`, { method: 'POST' })).status;

describe('the dashboard', () => {
  it('runs the commands behind its buttons', async () => {
    for (const path of [
      ...['nodes/n1/kill', 'nodes/n2/restart', 'nodes/n1/cut', 'nodes/n1/rejoin', 'kill-leader'],
      ...['load/heavy', 'nodes', 'nodes/n1/remove'],
    ]) {
      expect(await post(path)).toBe(200);
    }
    const expected = ['kill n1', 'restart n2', 'cut n1', 'rejoin n1', 'kill leader', 'load heavy'];
    expect(commands).toEqual([...expected, 'add', 'remove n1']);
  });

  it('rejects unknown nodes, verbs and loads', async () => {
    for (const path of ['nodes/n9/kill', 'nodes/n1/melt', 'load/extreme', 'nodes/__proto__/kill']) {
      expect(await post(path)).toBe(404);
    }
    expect(commands).toEqual([]);
  });

  it('streams the full state, then updates, until the client disconnects', async () => {
    const stop = new AbortController();
    const response = await fetch(`${page.url}api/events`, { signal: stop.signal });
    const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
    expect((await reader.read()).value).toMatch(/^event: state\ndata: \{"phase":"ready"/);
    tick();
    expect((await reader.read()).value).toMatch(/^event: update\ndata: .*"nowMs":42/);
    stop.abort();
  });
});
