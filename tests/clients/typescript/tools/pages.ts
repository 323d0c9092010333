/** The application's own provider in the NestJS recipes of docs/migrating.md. */
export class Pages {
  readonly saved: string[] = [];
  readonly notified: number[] = [];
  /** A save ends when this resolves. */
  saving = Promise.resolve();

  async saveHistory(pageId: string): Promise<void> {
    this.saved.push(pageId);
    await this.saving;
  }

  notifyWatchers(commentId: number): void {
    this.notified.push(commentId);
  }
}
