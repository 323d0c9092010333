/** The application's own provider in the NestJS recipe of docs/migrating.md. */
export class Pages {
  readonly saved: string[] = [];

  saveHistory(pageId: string): void {
    this.saved.push(pageId);
  }
}
