// What each test is given.
import type { Browser, Page } from "playwright-core";
import type { Depot } from "./depot";

export interface Scene {
  browser: Browser;
  /** A cluster with the shop in it. */
  depot: Depot;
  /** At the overview, freshly loaded. */
  page: Page;
  /** Of the shop's orders, by their number. */
  receipts: string[];
  /** The folder of the programs, and that for pictures. */
  programs: string;
  pictures: string;
}

/** By a sentence that is true of a correct console. They run in their order. */
export type Tests = Record<string, (scene: Scene) => Promise<void>>;
