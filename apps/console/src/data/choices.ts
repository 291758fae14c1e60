// What a person has chosen for this browser: the theme and the time zone.
import { Cell } from "./cell";

function kept<T extends string>(name: string, choices: readonly [T, ...T[]]): Cell<T> {
  const cell = new Cell(choices[0]);
  try {
    cell.set(choices.find((each) => each === localStorage.getItem(name)) ?? choices[0]);
    cell.listen(() => localStorage.setItem(name, cell.value));
  } catch {
    // A browser that keeps nothing still has the choice for this page.
  }
  return cell;
}

export const theme = kept("theme", ["system", "light", "dark"]);
export const zone = kept("zone", ["local", "UTC"]);

const showTheme = () => (document.documentElement.dataset.theme = theme.value);
theme.listen(showTheme);
showTheme();
