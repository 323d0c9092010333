// Every entry point imports this first. An older runtime would load the library, and fail in the middle of a task.

const BUILT_INS: [name: string, owner: object, member: string][] = [
  ['JSON', JSON, 'rawJSON'],
  ['Promise', Promise, 'withResolvers'],
  ['Map.prototype', Map.prototype, 'getOrInsert'],
  ['Map.prototype', Map.prototype, 'getOrInsertComputed'],
  ['WeakMap.prototype', WeakMap.prototype, 'getOrInsertComputed'],
];

for (const [name, owner, member] of BUILT_INS) {
  if (typeof Reflect.get(owner, member) !== 'function') {
    throw new Error(`@overwatch/client needs Node.js 26 or later: this runtime (${process.version}) lacks ${name}.${member}`);
  }
}
