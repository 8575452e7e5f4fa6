import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { measureProxy } from './load.ts';

const NGINX = 'nginx';
const version = /nginx\/(\S+)/.exec(String(spawnSync(NGINX, ['-v']).stderr))?.[1];
if (!version) throw new Error('nginx is not on the PATH: install it, or pass --peers fastify');

await measureProxy({
  name: 'nginx',
  version,
  configuration: 'one process, keep-alive to the origin, proxy_cache, no access log',
  paths: ['/proxied', '/cached'],
  command(port, origin, folder) {
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'];
    const file = join(folder, 'nginx.conf');
    writeFileSync(
      file,
      `daemon off; master_process off; pid nginx.pid;
      ${userInfo().uid === 0 ? 'user root;' : ''}
      events {}
      http {
        access_log off; open_file_cache max=10; keepalive_requests 100000000;
        ${temporary.map((kind) => `${kind}_temp_path ${kind};`).join(' ')}
        proxy_cache_path cache keys_zone=edge:1m;
        proxy_http_version 1.1; proxy_set_header Connection "";
        upstream origin { server 127.0.0.1:${origin}; keepalive 64; keepalive_requests 100000000; }
        server {
          listen 127.0.0.1:${port};
          location /proxied { proxy_pass http://origin; }
          location /cached { proxy_pass http://origin; proxy_cache edge; }
        }
      }`,
    );
    return [NGINX, '-p', folder, '-c', file, '-e', 'stderr'];
  },
});
