// Loaded before a file of node:test's tests. With `--list` behind the file, it prints their names and runs none; with a
// name, it runs that one. A name is the titles from the outermost `describe` inwards; a repeated one gets a number.
const test = require('node:test');
const { describe, it } = test;

const TEST_MS_MAX = 5000;
const wanted = process.argv[2];
const titles = [];
const seen = new Map();

test.describe = (title, body) => {
  const enter = () => {
    titles.push(title);
    body();
    titles.pop();
  };
  return wanted === '--list' ? enter() : describe(title, enter);
};

test.it = (title, body) => {
  const plain = [...titles, title].join(' / ');
  seen.set(plain, (seen.get(plain) ?? 0) + 1);
  const name = seen.get(plain) === 1 ? plain : `${plain} (${seen.get(plain)})`;
  if (wanted === '--list') console.log(name);
  else if (name === wanted) it(title, { timeout: TEST_MS_MAX }, body);
};

if (wanted === '--list') test.afterEach = () => {};
