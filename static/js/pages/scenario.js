// @ts-check
// Keeps the list of a scenario's remaining steps up to date.
import { followPage } from '../page-refresh.js';

followPage();
