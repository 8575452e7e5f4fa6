// A server that exits immediately; the demo must show its output.
console.log('the stub looks for its disk');
console.error('the stub has no more to give');
process.exitCode = 7;
