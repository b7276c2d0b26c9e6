// @ts-check
// The elements in the dialog of cycle-details.js.
import './refused-nodes.js';
import './scheduler-message.js';
import './score-table.js';
import './task-gantt.js';
import './topology-tables.js';
