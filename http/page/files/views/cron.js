// @ts-check
// Describes cron expressions in plain words. The syntax is that of actors/automation/cron.hpp.

const weekdays = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday', 'Sunday'];
const months = ['', 'January', 'February', 'March', 'April', 'May', 'June', 'July', 'August', 'September', 'October', 'November', 'December'];
const ordinals = ['', 'first', 'second', 'third', 'fourth', 'fifth'];
const macros = new Map([['@yearly', '0 0 1 1 *'], ['@annually', '0 0 1 1 *'], ['@monthly', '0 0 1 * *'], ['@weekly', '0 0 * * 0'],
  ['@daily', '0 0 * * *'], ['@midnight', '0 0 * * *'], ['@hourly', '0 * * * *']]);

/** @param {(string | number)[]} all */
const listed = (all) => (all.length > 1 ? `${all.slice(0, -1).join(', ')} and ${all.at(-1)}` : String(all[0]));

/** @param {number} x */
const twoDigits = (x) => String(x).padStart(2, '0');

/**
 * The values of a field, ascending. Throws for unknown syntax.
 * @param {string} field
 * @param {number} min
 * @param {number} max
 * @param {string[]} [names]
 */
function expand(field, min, max, names = []) {
  const number = (/** @type {string} */ text) => {
    const value = /^\d+$/.test(text) ? Number(text) : names.findIndex((x) => x.slice(0, 3).toLowerCase() === text);
    if (value < min || value > max) throw new RangeError(text);
    return value;
  };
  const values = field.split(',').flatMap((item) => {
    const [, first, last, step] = /^(?:[*?]|(\w+)(?:-(\w+))?)(?:\/([1-9]\d*))?$/.exec(item) ?? [null, 'invalid'];
    const from = first ? number(first) : min;
    const to = last ? (names === weekdays && from > 0 && number(last) === 0 ? 7 : number(last)) : first && !step ? from : max;
    if (to < from) throw new RangeError(item);
    return Array.from({length: to - from + 1}, (_, i) => from + i).filter((x) => (x - from) % Number(step ?? 1) === 0);
  });
  return [...new Set(values)].sort((a, b) => a - b);
}

/**
 * Lists values, with three or more consecutive ones as a range.
 * @param {number[]} values
 * @param {(x: number) => string} [name]
 */
function ranges(values, name = String) {
  /** @type {number[][]} */
  const runs = [];
  for (const x of values) {
    if (runs.at(-1)?.at(-1) === x - 1) runs[runs.length - 1].push(x);
    else runs.push([x]);
  }
  return listed(runs.flatMap((run) => (run.length > 2 ? [`${name(run[0])} to ${name(run[run.length - 1])}`] : run.map(name))));
}

/**
 * `every 5 minutes`, only if the values start at 0 and divide the cycle evenly.
 * @param {number[]} values
 * @param {number} cycle
 * @param {string} unit
 */
function every(values, cycle, unit) {
  const step = cycle / values.length;
  if (values.length < 2 || !values.every((x, i) => x === i * step)) return '';
  return step === 1 ? `every ${unit}` : `every ${step} ${unit}s`;
}

/**
 * @param {number[]} seconds
 * @param {number[]} minutes
 * @param {number[]} hours
 */
function timeOfDay(seconds, minutes, hours) {
  const onMinute = seconds.length === 1 && seconds[0] === 0;
  const hourly = every(hours, 24, 'hour');
  if (seconds.length === 1 && hours.length * minutes.length <= 4) {
    const times = hours.flatMap((h) => minutes.map((m) => [h, m, ...(onMinute ? [] : seconds)].map(twoDigits).join(':')));
    return {text: `at ${listed(times)}`, fixed: true};
  }
  if (onMinute && minutes.length === 1 && hourly) return {text: minutes[0] ? `${hourly} at minute ${minutes[0]}` : hourly};
  const bySecond = every(seconds, 60, 'second') || `at second ${ranges(seconds)}`;
  const byMinute = every(minutes, 60, 'minute') || `at minute ${ranges(minutes)}`;
  const parts = onMinute ? [byMinute] : minutes.length === 60 && bySecond.startsWith('every') ? [bySecond] : [bySecond, byMinute];
  const [first, last] = [hours[0], hours[hours.length - 1]];
  if (hours.length < 24)
    parts.push(last - first + 1 === hours.length ? `between ${twoDigits(first)}:00 and ${twoDigits(last)}:59` : `in hours ${ranges(hours)}`);
  else if (parts.at(-1)?.startsWith('at minute')) parts.push('every hour');
  return {text: parts.join(', ')};
}

/**
 * Empty for every day.
 * @param {string} field
 */
function daysOfMonth(field) {
  const items = field.split(',');
  const plain = items.filter((x) => !/^l(-\d+)?$/.test(x));
  const values = plain.length ? expand(plain.join(), 1, 31) : [];
  if (values.length === 31) return '';
  const fromEnd = items.filter((x) => !plain.includes(x)).map((x) => (x === 'l' ? 'the last day' : `the day ${x.slice(2)} before the last`));
  return `on ${listed([...(values.length ? [`day ${ranges(values)}`] : []), ...fromEnd])} of the month`;
}

/**
 * Empty for every day.
 * @param {string} field
 */
function daysOfWeek(field) {
  const matches = field.split(',').map((item) => ({item, special: /^(\w+)(?:l|#([1-5]))$/.exec(item)}));
  const plain = matches.filter((x) => !x.special).map((x) => x.item);
  const values = [...new Set((plain.length ? expand(plain.join(), 0, 7, weekdays) : []).map((x) => x || 7))].sort();
  if (values.length === 7) return '';
  const special = matches.flatMap(({special: x}) =>
    (x ? [`the ${x[2] ? ordinals[Number(x[2])] : 'last'} ${weekdays[expand(x[1], 0, 7, weekdays)[0]]} of the month`] : []));
  return `on ${listed([...(values.length ? [ranges(values, (x) => weekdays[x])] : []), ...special])}`;
}

/**
 * `At 02:30 on Monday to Friday`. Empty if the expression is not understood; only the node validates it.
 * @param {string} expression
 */
export function describeCron(expression) {
  const text = expression.trim().toLowerCase();
  if (text === '@reboot') return 'Once after the machine boots';
  const fields = (macros.get(text) ?? text).split(/\s+/);
  if (fields.length !== 5 && fields.length !== 6) return '';
  const [second, minute, hour, day, month, weekday] = fields.length === 5 ? ['0', ...fields] : fields;
  try {
    const time = timeOfDay(expand(second, 0, 59), expand(minute, 0, 59), expand(hour, 0, 23));
    const both = [daysOfMonth(day), daysOfWeek(weekday)];
    const either = !/^[*?]/.test(day) && !/^[*?]/.test(weekday);
    const days = either ? (both.includes('') ? '' : both.join(' or ')) : both.filter(Boolean).join(', only ');
    const inMonths = expand(month, 1, 12, months);
    const words = `${time.text} ${days || (time.fixed ? 'every day' : '')}`.trim() + (inMonths.length < 12 ? `, in ${ranges(inMonths, (x) => months[x])}` : '');
    return words[0].toUpperCase() + words.slice(1);
  } catch {
    return '';
  }
}
