<?php
// Debian's wp-config.php reads this file. The variables have the official image's names.
define('DB_HOST', getenv('WORDPRESS_DB_HOST'));
define('DB_NAME', getenv('WORDPRESS_DB_NAME'));
define('DB_USER', getenv('WORDPRESS_DB_USER'));
define('DB_PASSWORD', getenv('WORDPRESS_DB_PASSWORD'));
define('DB_CHARSET', 'utf8mb4');
define('AUTH_KEY', getenv('WORDPRESS_AUTH_KEY'));
define('WP_DEFAULT_THEME', 'twentytwentyone');

// The site would otherwise call wordpress.org for updates, and itself for scheduled work.
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('DISABLE_WP_CRON', true);
