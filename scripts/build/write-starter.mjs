// `ds new DIRECTORY`: writes the starter project. It runs from the bundle of `@ds/kit`.
//
// A kit from a registry makes the project depend on the separate packages of its version. Any other
// kit is private, and its packages may be on no registry, so the project gets a tarball of the kit.
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';

const TSCONFIG = {
  compilerOptions: {
    strict: true,
    noUncheckedIndexedAccess: true,
    exactOptionalPropertyTypes: true,
    target: 'esnext',
    module: 'nodenext',
    types: ['node'],
    noEmit: true,
    allowImportingTsExtensions: true,
    erasableSyntaxOnly: true,
    verbatimModuleSyntax: true,
    skipLibCheck: true,
  },
  include: ['src', 'test'],
};

const SCRIPTS = {
  start: 'node src/main.ts',
  cluster: 'node src/three-nodes.ts',
  test: 'tsc && node test/simulation.ts',
  typecheck: 'tsc',
};

/**
 * @param {string} directory must be absent or empty
 * @param {{ kit: string, template: string }} from the folders of the kit and of the template
 */
export function writeStarter(directory, { kit, template }) {
  const used = fs.existsSync(directory) ? fs.readdirSync(directory) : [];
  if (used.some((name) => name !== '.git')) {
    throw new Error(`${directory} is not empty: name a new directory`);
  }
  const manifest = JSON.parse(fs.readFileSync(join(kit, 'package.json'), 'utf8'));
  const isVendored = manifest.private === true;
  const write = (/** @type {string} */ name, /** @type {string} */ text) => {
    fs.mkdirSync(dirname(join(directory, name)), { recursive: true });
    fs.writeFileSync(join(directory, name), text);
  };

  for (const name of fs.readdirSync(template, { recursive: true })) {
    if (!fs.statSync(join(template, name)).isFile()) continue;
    const text = fs.readFileSync(join(template, name), 'utf8');
    write(name, isVendored ? text.replaceAll("from '@ds/", "from '@ds/kit/") : text);
  }
  const { version, engines, devDependencies: tools } = manifest;
  const project = {
    name: packageName(directory),
    private: true,
    type: 'module',
    engines,
    scripts: SCRIPTS,
    dependencies: isVendored
      ? { '@ds/kit': `file:${vendorKit(kit, manifest, directory)}` }
      : { '@ds/cluster': `^${version}` },
    devDependencies: {
      ...(!isVendored && { '@ds/sim': `^${version}` }),
      '@types/node': tools['@types/node'],
      typescript: tools['typescript-native'].replace('npm:typescript@', ''),
    },
  };
  write('package.json', json(project));
  write('tsconfig.json', json(TSCONFIG));
  write('.gitignore', 'node_modules/\ndata/\n');
}

function packageName(directory) {
  const name = basename(resolve(directory)).toLowerCase();
  return name.match(/[a-z0-9]+/g)?.join('-') ?? 'service';
}

/** Returns the path of the tarball within the project. */
function vendorKit(kit, manifest, directory) {
  const tarball = `vendor/ds-kit-${manifest.version}.tgz`;
  const staging = fs.mkdtempSync(join(tmpdir(), 'ds-new-'));
  try {
    fs.cpSync(join(kit, 'dist'), join(staging, 'package/dist'), { recursive: true });
    // The scripts build the kit from sources, which an installed kit lacks.
    fs.writeFileSync(join(staging, 'package/package.json'), json({ ...manifest, scripts: {} }));
    execFileSync('tar', ['-czf', 'kit.tgz', 'package'], { cwd: staging });
    fs.cpSync(join(staging, 'kit.tgz'), join(directory, tarball));
  } finally {
    fs.rmSync(staging, { recursive: true, force: true });
  }
  return tarball;
}

function json(value) {
  return `${JSON.stringify(value, null, 2)}\n`;
}
