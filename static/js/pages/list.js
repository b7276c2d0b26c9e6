// A list that the server draws: while it stands open it follows the news, with what is searched, sorted and turned to.
import { startDryRun } from '../dry-run.js';
import { followPage, showPage } from '../page-refresh.js';

followPage(startDryRun(showPage));
