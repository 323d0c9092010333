/** The application's own provider in the NestJS recipes of docs/migrating.md. */
export class Pages {
  readonly saved: string[] = [];
  readonly notified: number[] = [];

  saveHistory(pageId: string): void {
    this.saved.push(pageId);
  }

  notifyWatchers(commentId: number): void {
    this.notified.push(commentId);
  }
}
