// The hand on the timeline: what it points at is told, where it clicks or lets go is travelled to.
import { setProps } from '../dom.js';
import { TimelineDrag, nearest } from './timeline-drag.js';
import { TimelineTip } from './timeline-tip.js';

export class TimelineHand {
  constructor(timeline) {
    const { plot, base } = timeline;
    this.timeline = timeline;
    this.tip = new TimelineTip(plot, { base, start: () => timeline.state.cluster.start_us });
    new TimelineDrag(plot, {
      find: (x) => nearest(x, timeline.shown.length, timeline.place),
      show: (at) => this.drag(at),
      preview: (at) => this.preview(at),
      go: (at) => this.go(at),
    });
  }

  // While it is dragged the marker stands at an event, and the tip says at which.
  drag(at) {
    const { timeline } = this;
    this.preview(at);
    if (timeline.shown[at]) timeline.pin(timeline.place(at));
    else timeline.redraw();
  }

  // Where a click would go.
  preview(at) {
    const { timeline } = this;
    const link = timeline.marks.keyedNodes?.get(timeline.shown[at]?.seq);
    const x = link && timeline.place(at);
    setProps(timeline.ghost, { visibility: link ? null : 'hidden', ...(link && { x1: x, x2: x }) });
    if (link) this.tip.show(link);
    else this.tip.later();
  }

  go(at) {
    const { stepper, shown, atHead } = this.timeline;
    this.timeline.redraw();
    stepper.goTo(atHead && at === shown.length - 1 ? null : shown[at].seq);
  }
}
