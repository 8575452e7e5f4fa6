/**
 * Follows the README, Getting started, the tutorials, Raft's runbook and each recipe as a reader would,
 * in a project that has only the packages of the page's `npm run pack` commands.
 *
 * A block with `title=NAME`, or whose first line is `// NAME.mjs`, is saved as that file. An `sh` block is
 * run, and must succeed. A `text` block is the exact output of the commands before it.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { codeBlocks, installedNames } from '../../checks/example.mjs';
import { toolEnvironment } from '../../setup/child.mjs';
import { publicPackages, ROOT } from '../../setup/workspace.mjs';
import { TIMEOUT_MS, temporaryDirectory, unavailable, write } from './project.ts';

const DEADLINE_MS = TIMEOUT_MS - 30_000;
const PORTS = /\b(710[1-4]|810[1-4]|300[01])\b/g;

const RAFT_DOCS = '../packages/raft/docs';

/** The commands of a page, or a part of one. */
interface Part {
  readonly page: string;
  readonly markdown: string;
}

const scratch = temporaryDirectory();
const read = (page: string): string => readFileSync(join(ROOT, 'docs', page), 'utf8');
const pagesIn = (folder: string): string[] => readdirSync(join(ROOT, 'docs', folder)).sort();

it("the README's order resumes after it is killed", { timeout: TIMEOUT_MS }, () =>
  follow('readme', ['../README.md']),
);

it('the programs of Getting started recover from being killed', { timeout: TIMEOUT_MS }, () =>
  follow('getting-started', ['getting-started.md']),
);

it('the tutorial works from its first step to its last', { timeout: TIMEOUT_MS }, async (test) => {
  if (spawnSync('curl', ['--version']).error) unavailable(test, 'curl is not installed');
  const table = read('tutorial/README.md').matchAll(/^\| \[\d\..*?\]\((.*?)\)/gm);
  const pages = ['README.md', ...Array.from(table, ([, page]) => page!)];
  expect(pages.toSorted()).toEqual(pagesIn('tutorial'));
  await follow(
    'tutorial',
    pages.map((page) => `tutorial/${page}`),
  );
});

it("the members of Raft's tutorial fail over, and keep their data through the runbook", {
  timeout: TIMEOUT_MS,
}, async (test) => {
  if (spawnSync('curl', ['--version']).error) unavailable(test, 'curl is not installed');
  const visit = (count: number): string => check('node client.mjs', `${count}`);
  const runbook = runbookFor('member', {
    'Add a node': visit(1),
    'Take a backup': visit(2),
    'Restore a backup': visit(3),
    // The visit after the backup is lost.
    'Continue from a survivor': visit(3),
    'Make one group of two': visit(4),
  });
  await follow('member', [`${RAFT_DOCS}/tutorial.md`], runbook);
});

it('the ticket shop works from its first file to its backup, and keeps its data through the runbook', {
  timeout: TIMEOUT_MS,
}, async (test) => {
  if (spawnSync('curl', ['--version']).error) unavailable(test, 'curl is not installed');
  const shop = (commands: string, output: string): string =>
    check(`node web-server.ts 3000 & W=$!\nready 3000\n${commands}\nkill $W; wait $W`, output);
  const open = [
    "ask 8101/events/gig -X PUT -d 'title=Gig&price=20&seats=3'",
    'KEY=$(ask 3000/accounts -d email=ada@example.com)',
    'ask 8101/upgrade/ada@example.com -X POST',
  ].join('\n');
  const hold = (id: number): string => `put 3000/holds/${id} 'event=gig&seats=1'`;
  const pay = (id: number, card: string): string => `put 3000/holds/${id}/checkout card=${card}`;
  const runbook = runbookFor('ring', {
    'Add a node': shop(`${open}\n${hold(1)}\n${pay(1, 'good')}`, 'saved\nupgraded\nheld\npaid 20'),
    'Restore a backup': shop(`${hold(2)}\n${hold(3)}\n${hold(4)}`, 'held\nheld\nsold-out'),
    // The holds after the backup are lost, and the earlier checkout is still known.
    'Continue from a survivor': shop(`${hold(4)}\n${pay(1, 'stolen')}`, 'held\nother-card'),
    // A checkout that comes before its hold does not spoil the later one.
    'Make one group of two': shop(
      [
        pay(4, 'good'),
        pay(5, 'good'),
        hold(5),
        pay(5, 'good'),
        'curl -s -X POST 127.0.0.1:3000/accounts',
      ].join('\n'),
      'paid 20\nnot-found\nheld\npaid 20\nbad-email',
    ),
  });
  await follow('compose', ['compose.md'], runbook);
});

it.each(pagesIn('recipes').filter((page) => page !== 'README.md'))(
  'the recipe %s prints what it says',
  { timeout: TIMEOUT_MS },
  (page) => follow(page, [`recipes/${page}`]),
);

function check(command: string, output: string): string {
  return `\`\`\`sh\n${command}\n\`\`\`\n\`\`\`text\n${output}\n\`\`\`\n`;
}

/**
 * The runbook as it applies to one program, without the blocks that are `only=` for the other.
 * @param checks what the application does before the sections with these headings
 */
function runbookFor(program: 'member' | 'ring', checks: Record<string, string>): Part[] {
  const page = `${RAFT_DOCS}/runbook.md`;
  const ofOther = /^```sh only=.*?^```\n(\n```text\n.*?^```\n)?/gms;
  const own = read(page).replaceAll(`sh only=${program}`, 'sh').replace(ofOther, '');
  for (const heading of Object.keys(checks)) expect(own).toContain(`\n## ${heading}\n`);

  const sections = own.split('\n## ').map((section) => {
    const [heading = ''] = section.split('\n');
    return { page: `${page}, ${heading}`, markdown: (checks[heading] ?? '') + section };
  });
  return [{ page, markdown: check('rm -r data', '') }, ...sections];
}

async function follow(
  name: string,
  pages: readonly string[],
  sequel: readonly Part[] = [],
): Promise<void> {
  const project = join(scratch, name, 'project');
  const logs = join(scratch, name, 'logs');
  const named = codeBlocks(read(pages[0]!)).flatMap(({ code }) => installedNames(code));
  install(project, new Set(named.filter((each) => each.startsWith('@ds/'))));
  if (name === 'tutorial' || name === 'compose') installTools(project);

  // One shell runs everything, because a step uses the variables and processes of earlier ones.
  const withFreePorts = await portMapping();
  const script = ['set -e'];
  const commands: { place: string; log: string; expected?: string }[] = [];
  const parts = [...pages.map((page) => ({ page, markdown: read(page) })), ...sequel];
  for (const { page, markdown } of parts) {
    for (const { info, code, line } of codeBlocks(withFreePorts(markdown))) {
      const file = write(logs, `${script.length}`, code);
      const title = (info.match(/ title=(\S+)$/) ?? code.match(/^\/\/ (\S+\.mjs)\n/))?.[1];
      if (title) script.push(`cp '${file}' ${title}`);
      else if (info === 'text') commands.at(-1)!.expected = code;
      else if (info === 'sh') {
        script.push(`{\n${code}} > '${file}.out' 2> '${file}.err'`);
        commands.push({ place: `docs/${page}:${line}`, log: file });
      }
    }
  }
  const exitCode = await runShell(write(logs, 'all.sh', script.join('\n')), project);

  const started = commands.filter(({ log }) => existsSync(`${log}.out`));
  const text = (file: string): string => readFileSync(file, 'utf8');
  const report = ({ place, log }: (typeof commands)[number]): string =>
    `${place}\n${text(`${log}.out`)}${text(`${log}.err`)}`;
  const serverLogs = readdirSync(project)
    .filter((file) => file.endsWith('.log'))
    .map((file) => `${file}:\n${text(join(project, file))}`);
  expect(exitCode, [report(started.at(-1)!), ...serverLogs].join('\n')).toBe(0);

  const checked = commands.filter(({ expected }) => expected !== undefined);
  expect(checked).not.toEqual([]);
  for (const each of checked) {
    expect(text(`${each.log}.out`).trimEnd(), report(each)).toBe(each.expected!.trimEnd());
  }
}

/** Links the built packages and their commands. Other tests install the tarballs. */
function install(project: string, names: ReadonlySet<string>): void {
  const modules = join(project, 'node_modules');
  write(project, 'package.json', '{}');
  for (const folder of ['@ds', '.bin']) mkdirSync(join(modules, folder), { recursive: true });
  for (const name of names) {
    const { dir, manifest } = publicPackages().find((each) => each.manifest.name === name)!;
    symlinkSync(dir, join(modules, name));
    for (const [command, file] of Object.entries<string>(manifest.bin ?? {})) {
      chmodSync(join(dir, file), 0o755);
      symlinkSync(join(dir, file), join(modules, '.bin', command));
    }
  }
}

/** Links what the tutorial installs from the registry. */
function installTools(project: string): void {
  const modules = join(project, 'node_modules');
  mkdirSync(join(modules, '@types'));
  symlinkSync(join(ROOT, 'node_modules/@types/node'), join(modules, '@types/node'));
  for (const name of ['express', '@types/express']) {
    symlinkSync(join(ROOT, 'apps/compose/node_modules', name), join(modules, name));
  }
  symlinkSync(join(ROOT, 'packages/cluster/node_modules/zod'), join(modules, 'zod'));
  symlinkSync(join(ROOT, 'node_modules/typescript-native/bin/tsc'), join(modules, '.bin/tsc'));
}

/** Shifts the ports by one offset, since a member's HTTP port follows from its own. */
async function portMapping(): Promise<(text: string) => string> {
  const ports = [3000, 3001, 7101, 7102, 7103, 7104, 8101, 8102, 8103, 8104];
  // These stay below 12,000, where the ports of other tests begin.
  for (let offset = 3_000 + (process.pid % 150) * 5; ; offset += 5) {
    const free = await Promise.all(ports.map((port) => isFree(port + offset)));
    if (free.every(Boolean)) return (text) => text.replace(PORTS, (port) => `${+port + offset}`);
  }
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer().once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}

/** Resolves with the exit code, and ends the processes that the script has left. */
async function runShell(script: string, cwd: string): Promise<number | null> {
  const env = toolEnvironment({
    NODE_OPTIONS: '',
    NODE_PATH: '',
    NO_COLOR: '1',
    FORCE_COLOR: '0',
    no_proxy: '127.0.0.1',
    npm_config_offline: 'true',
  });
  const shell = spawn('sh', [script], {
    cwd,
    env,
    stdio: 'ignore',
    detached: true,
    timeout: DEADLINE_MS,
  });
  const [code] = await once(shell, 'exit');
  try {
    process.kill(-shell.pid!, 'SIGKILL');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
  return code;
}
