// Bundles a program of an installed project for browsers, minified, as a user's bundler would.
import * as esbuild from 'esbuild';
import { build as vite } from 'vite';

/** @type {Record<string, (project: string, file: string) => Promise<string>>} */
export const BUNDLERS = {
  async esbuild(project, file) {
    const { outputFiles } = await esbuild.build({
      absWorkingDir: project,
      entryPoints: [file],
      bundle: true,
      minify: true,
      write: false,
      format: 'esm',
      target: 'es2022',
    });
    return outputFiles[0].text;
  },

  async Vite(project, file) {
    const { output } = await vite({
      root: project,
      configFile: false,
      logLevel: 'error',
      build: {
        write: false,
        target: 'es2022',
        modulePreload: false,
        rollupOptions: { input: file },
      },
    });
    return output.map(({ code }) => code).join('');
  },
};
