// The payloads and results of the loads. They are the same in every run.

const VARIANTS = 16;
const LETTERS = 'abcdefghijklmnopqrstuvwxyz';

/** Returns a generator of integers below its argument (xorshift32). */
function seeded(state) {
  return (limit) => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) % limit;
  };
}

/** Returns a function that returns the values in turn. */
function inTurn(values) {
  let next = 0;
  return () => values[next++ % values.length];
}

/** Documents of `count` objects, which have about 80 bytes each. */
export function documents(count, seed) {
  const random = seeded(seed);
  const word = (length) => Array.from({ length }, () => LETTERS[random(LETTERS.length)]).join('');
  const item = () => ({
    id: random(1_000_000),
    name: `${word(8)} ${word(9)} ${word(9)}`,
    price: random(100_000) / 100,
    quantity: random(100),
  });
  return inTurn(Array.from({ length: VARIANTS }, () => ({ items: Array.from({ length: count }, item) })));
}

export const smallPayloads = () => inTurn([{ text: 'x'.repeat(290) }]);

/** Every tenth asks its handler to fail the first attempt. */
export const sometimesFailing = () => inTurn(Array.from({ length: 10 }, (_, index) => ({ text: 'x'.repeat(278), fail: index === 0 })));
