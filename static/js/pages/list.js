// A list that the server draws: while it stands open it follows the news, with what is searched, sorted and turned to.
import { startDryRun } from '../dry-run.js';
import { follow, swap } from '../swap.js';
import { running } from '../transport.js';

const look = startDryRun(swap);
const { store } = await running;
follow(store, look);
