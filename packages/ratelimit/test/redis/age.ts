/** A script that moves the timestamps of all keys ARGV[1] ticks into the past. */
export const AGE = `
for _, key in ipairs(redis.call('KEYS', '*')) do
  local state = redis.call('GET', key)
  local function age(at)
    local time = struct.pack('>d', struct.unpack('>d', state, at) - ARGV[1])
    state = state:sub(1, at - 1) .. time .. state:sub(at + 8)
  end
  local isWindow = key:find(':w%d+/%d+$')
  age(isWindow and 1 or 9)
  if #state == (isWindow and 32 or 24) then age(#state - 7) end
  redis.call('SET', key, state, 'KEEPTTL')
end`;
