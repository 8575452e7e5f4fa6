// Imports a peer library from the node_modules beside this file.

/** @param {string} name */
export function load(name) {
  return import(name);
}
