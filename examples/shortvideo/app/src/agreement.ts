// Written by 'holdfast agreement types' from agreement short-clips, version 1. Regenerate it when that changes.

/** What each flow gives. */
export interface Flows {
  /** To the subject via app-us, for essential.service.authentication. */
  login: {
    profile: {
      password?: string;
    };
  };
  /** To the subject via app-us, for essential.service. */
  account: {
    profile: {
      handle?: string;
      name?: string;
      email?: string;
      phone?: string;
      /** as "1990-04-01" */
      birthdate?: string;
      language?: string;
      /** as "1990-04-01" */
      joined?: string;
      role?: string;
      /** describes a file, whose content is uploaded and downloaded separately from the record */
      avatar?: { id: string; name: string; type: string; size: number; sha256: string };
    };
  };
  /** To the subject via app-us, for essential.service. */
  history: {
    views: {
      video?: string;
      /** seconds */
      watched?: number;
      /** as "2026-01-31T12:00:00.000Z" */
      at?: string;
    }[];
    likes: {
      /** as "2026-01-31T12:00:00.000Z" */
      at?: string;
    }[];
  };
  /** To app-us, for essential.service. */
  directory: {
    profile: {
      handle?: string;
      name?: string;
      /** describes a file, whose content is uploaded and downloaded separately from the record */
      avatar?: { id: string; name: string; type: string; size: number; sha256: string };
    };
  };
  /** To app-us, for essential.service. */
  "name-search": {
    profile: {
      handle?: string;
      name?: string;
      /** describes a file, whose content is uploaded and downloaded separately from the record */
      avatar?: { id: string; name: string; type: string; size: number; sha256: string };
    };
  };
  /** To app-us, for essential.service. */
  social: {
    posts: {
      id?: string;
      video?: string;
      /** describes a file, whose content is uploaded and downloaded separately from the record */
      upload?: { id: string; name: string; type: string; size: number; sha256: string };
      /** describes a file, whose content is uploaded and downloaded separately from the record */
      stream?: { id: string; name: string; type: string; size: number; sha256: string };
      caption?: string;
      tags?: string[];
      /** as "2026-01-31T12:00:00.000Z" */
      at?: string;
    }[];
    comments: {
      post?: string;
      text?: string;
      /** as "2026-01-31T12:00:00.000Z" */
      at?: string;
    }[];
    "post-likes": {
      post?: string;
    }[];
    follows: {
      /** a subject's id */
      followed?: string;
    }[];
  };
  /** To app-us, for essential.service. */
  messaging: {
    messages: {
      conversation?: string;
      text?: string;
      /** as "2026-01-31T12:00:00.000Z" */
      at?: string;
    }[];
    "last-messages": {
      /** a subject's id */
      recipient?: string;
      text?: string;
      /** as "2026-01-31T12:00:00.000Z" */
      at?: string;
    }[];
  };
  /** To app-us, for essential.service.security. */
  moderation: {
    reports: {
      id?: string;
      /** a subject's id */
      accused?: string;
      post?: string;
      handle?: string;
      caption?: string;
      reason?: string;
      status?: string;
      /** as "2026-01-31T12:00:00.000Z" */
      at?: string;
    }[];
  };
  /** To the subject via app-us, for personalize.content. */
  feed: Record<string, Record<string, unknown>[]>;
  /** To bytedance, for essential.service.operations.support. */
  support: {
    profile: {
      /** token */
      email?: string;
      /** token */
      phone?: string;
      /** year, as "1990" */
      birthdate?: string;
      /** year, as "1990" */
      joined?: string;
    };
  };
}

/** What each collection takes. */
export interface Collections {
  profile: {
    handle?: string | null;
    name?: string | null;
    email?: string | null;
    phone?: string | null;
    /** as "1990-04-01" */
    birthdate?: string | null;
    language?: string | null;
    /** as "1990-04-01" */
    joined?: string | null;
    password?: string | null;
    role?: string | null;
    /** describes a file, whose content is uploaded and downloaded separately from the record */
    avatar?: { id: string; name: string; type: string; size: number; sha256: string } | null;
  };
  views: {
    video?: string | null;
    /** seconds, or as "90s" or "250ms" */
    watched?: number | string | null;
    /** as "2026-01-31T12:00:00Z" */
    at?: Date | string | null;
  };
  likes: {
    /** as "2026-01-31T12:00:00Z" */
    at?: Date | string | null;
  };
  posts: {
    video?: string | null;
    /** describes a file, whose content is uploaded and downloaded separately from the record */
    upload?: { id: string; name: string; type: string; size: number; sha256: string } | null;
    /** describes a file, whose content is uploaded and downloaded separately from the record */
    stream?: { id: string; name: string; type: string; size: number; sha256: string } | null;
    caption?: string | null;
    tags?: string[] | null;
    /** as "2026-01-31T12:00:00Z" */
    at?: Date | string | null;
  };
  comments: {
    post?: string | null;
    text?: string | null;
    /** as "2026-01-31T12:00:00Z" */
    at?: Date | string | null;
  };
  "post-likes": {
    /** as "2026-01-31T12:00:00Z" */
    at?: Date | string | null;
  };
  follows: {
    /** a subject's id */
    followed?: string | null;
  };
  messages: {
    conversation?: string | null;
    /** a subject's id */
    recipient?: string | null;
    text?: string | null;
    /** as "2026-01-31T12:00:00Z" */
    at?: Date | string | null;
  };
  "last-messages": {
    /** a subject's id */
    recipient?: string | null;
    text?: string | null;
    /** as "2026-01-31T12:00:00Z" */
    at?: Date | string | null;
  };
  reports: {
    /** a subject's id */
    accused?: string | null;
    post?: string | null;
    handle?: string | null;
    caption?: string | null;
    reason?: string | null;
    status?: string | null;
    /** as "2026-01-31T12:00:00Z" */
    at?: Date | string | null;
  };
}
