// Preloaded into every Node process of wine.mjs. It stands in for what Wine 8.0 lacks and Windows has.
const { Socket } = require('node:net');

// Wine rejects the option TCP_KEEPALIVE, which fails every connection that npm makes.
Socket.prototype.setKeepAlive = function () {
  return this;
};
