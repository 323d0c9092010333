// All views, in the order of the navigation. `name` is the first segment of the URL.
export const views = [
  {name: 'overview', title: 'Overview', icon: 'overview', load: () => import('./overview.js')},
  {name: 'tasks', title: 'Tasks', icon: 'tasks', startsGroup: true, load: () => import('./tasks.js')},
  {name: 'failures', title: 'Failures', icon: 'warning', load: () => import('./failures.js')},
  {name: 'workflows', title: 'Workflows', icon: 'workflows', load: () => import('./workflows.js')},
  {name: 'plans', title: 'Automation', icon: 'clock', load: () => import('./plans.js')},
  {name: 'health', title: 'Health', icon: 'pulse', startsGroup: true, load: () => import('./health.js')},
  {name: 'nodes', title: 'Nodes', icon: 'nodes', load: () => import('./nodes.js')},
  {name: 'vehicles', title: 'Vehicles', icon: 'vehicle', load: () => import('./vehicles.js')},
  {name: 'admin', title: 'Admin', icon: 'sliders', startsGroup: true, load: () => import('./admin.js')},
];
